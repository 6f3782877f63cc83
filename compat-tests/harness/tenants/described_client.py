"""A client of the admin listener that checks each successful exchange against the OpenAPI document."""

import base64
import http.client
import json
import re
from typing import Any

from harness.console_node import SECONDS_MAX, Console
from harness.paths import ROOT

CONSOLE = ROOT / "server/admin/console"
DOCUMENT = json.loads((CONSOLE / "web/openapi.json").read_text())
OPERATIONS = {(method.upper(), re.sub(r"\{\w+\}", "*", path[1:])): operation
              for path, item in DOCUMENT["paths"].items() for method, operation in item.items() if method != "parameters"}
TYPES = {dict: {"object"}, list: {"array"}, str: {"string"}, bool: {"boolean"}, int: {"integer", "number"}, float: {"number"},
         type(None): {"null"}}
OPERATOR = ("ada", "a-long-secret")


def fits(value: Any, schema: dict[str, Any]) -> bool:
    """Checks the keywords for structure that the document uses."""
    if "$ref" in schema:
        return fits(value, DOCUMENT["components"]["schemas"][schema["$ref"].split("/")[-1]])
    if "anyOf" in schema:
        return any(fits(value, one) for one in schema["anyOf"])
    if value not in schema.get("enum", [value]) or not any(name in schema.get("type", name) for name in TYPES[type(value)]):
        return False
    if isinstance(value, list):
        return all(fits(one, schema.get("items", {})) for one in value)
    return not isinstance(value, dict) or (value.keys() >= set(schema.get("required", [])) and all(
        fits(one, schema.get("properties", {}).get(key, schema.get("additionalProperties", {}))) for key, one in value.items()))


class DescribedClient(Console):
    def __init__(self, address: str, user: str, password: str, source: str = "127.0.0.1") -> None:
        self.address, self.source = address, source
        self.headers = {"Content-Type": "application/json",
                        "Authorization": "Basic " + base64.b64encode(f"{user}:{password}".encode()).decode()}

    def exchange(self, method: str, target: str, body: bytes | None = None) -> tuple[http.client.HTTPResponse, bytes]:
        connection = http.client.HTTPConnection(self.address, timeout=SECONDS_MAX, source_address=(self.source, 0))
        try:
            connection.request(method, target, body, self.headers)
            return (response := connection.getresponse()), response.read()
        finally:
            connection.close()

    def status(self, target: str = "/api/v1/topics") -> int:
        return int(self.exchange("GET", target)[0].status)

    def call(self, method: str, path: str, body: Any = None, **query: Any) -> tuple[int, Any]:
        status, result = super().call(method, path, body, **query)
        if status < 300:
            operation, = (one for (verb, pattern), one in OPERATIONS.items()
                          if verb == method and re.fullmatch(pattern.replace("*", "[^/]+"), path))
            assert query.keys() <= {one["name"] for one in operation.get("parameters", [])}, (path, query)
            assert not body or fits(body, operation["requestBody"]["content"]["application/json"]["schema"]), (path, body)
            assert fits(result, operation["responses"][str(status)]["content"]["application/json"]["schema"]), (path, result)
        return status, result


def rule(topic: str, user: str, operation: str = "READ", host: str = "*") -> dict[str, str]:
    return {"resource_type": "TOPIC", "resource_name": topic, "pattern_type": "LITERAL", "principal": f"User:{user}", "host": host,
            "operation": operation, "permission": "ALLOW"}
