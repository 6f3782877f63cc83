#!/usr/bin/env python3
"""Two servers of Apicurio Registry keep their state in one topic, and are used through the API of Confluent's registry.

Schemas that are registered at one must be served by the other.  Then both servers and a node are killed, and a new server
must rebuild every schema, id and compatibility rule from the topic.
"""

import json
import pathlib

from clients.ecosystem.scenarios import scenario
from clients.ecosystem.scenarios.scenario import Program, http
from harness import apicurio
from harness.cluster.cluster import Cluster

SUBJECTS, VERSIONS = 10, 3
CONFLICT = 409
Schemas = dict[tuple[int, int], int]  # The id of each subject and version.


def schema(subject: int, version: int) -> dict[str, object]:
    """Each version adds a field with a default, and is backward compatible."""
    return {"type": "record", "name": f"Order{subject}",
            "fields": [{"name": f"field{number}", "type": "string", "default": ""} for number in range(version)]}


class Registry(Program):
    def __init__(self, folder: pathlib.Path, name: str, cluster: Cluster) -> None:
        self.url, command = apicurio.server(folder, {"apicurio.storage.kind": "kafkasql",
                                                     "apicurio.kafkasql.bootstrap.servers": cluster.bootstrap})
        super().__init__(folder, name, command)

    def wait_until_ready(self) -> None:
        self.wait_for("it has read its topic", lambda: http("GET", f"{self.url}/subjects")[0] == 200)

    def register(self, subject: int, version: int) -> int:
        status, body = http("POST", f"{self.url}/subjects/s{subject}/versions", {"schema": json.dumps(schema(subject, version))})
        assert status == 200, f"{self.name} responds with {status} to version {version} of s{subject}"
        return body["id"]

    def expect(self, schemas: Schemas) -> None:
        for (subject, version), number in schemas.items():
            url = f"{self.url}/subjects/s{subject}/versions/{version}"
            self.wait_for(f"it serves {url}", lambda url=url: http("GET", url)[0] == 200)
            body = http("GET", url)[1]
            assert (body["id"], json.loads(body["schema"])) == (number, schema(subject, version)), f"{url} is {body}"

    def expect_compatibility_rule(self) -> None:
        incompatible = {**schema(0, 1), "fields": [{"name": "required", "type": "long"}]}
        status, _ = http("POST", f"{self.url}/subjects/s0/versions", {"schema": json.dumps(incompatible)})
        assert status == CONFLICT, f"{self.name} responds with {status} to an incompatible schema"


def register_at_both(first: Registry, second: Registry) -> Schemas:
    status, _ = http("PUT", f"{first.url}/config", {"compatibility": "BACKWARD"})
    assert status == 200, f"failed to set the compatibility rule: {status}"
    schemas: Schemas = {}
    for version in range(1, VERSIONS + 1):
        writer, reader = (first, second) if version % 2 else (second, first)
        schemas |= {(subject, version): writer.register(subject, version) for subject in range(SUBJECTS)}
        reader.expect(schemas)
    second.expect_compatibility_rule()
    return schemas


def check(folder: pathlib.Path) -> str:
    version = scenario.version_of(apicurio.unpacked(), "apicurio-registry-app")
    with scenario.three_nodes(folder) as cluster:
        first, second, third = (Registry(folder, name, cluster) for name in ("first", "second", "third"))
        with first:
            first.wait_until_ready()
            with second:
                second.wait_until_ready()
                schemas = register_at_both(first, second)
        cluster.nodes[0].kill()
        with third:
            third.wait_until_ready()
            third.expect(schemas)
            third.expect_compatibility_rule()
            schemas[0, VERSIONS + 1] = third.register(0, VERSIONS + 1)
            third.expect(schemas)
    assert len(set(schemas.values())) == len(schemas), f"an id was given twice: {schemas}"
    return f"Apicurio Registry {version}, {len(schemas)} schemas, shared by two servers, rebuilt by a third after a node was killed"


if __name__ == "__main__":
    scenario.run(check)
