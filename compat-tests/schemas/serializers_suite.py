#!/usr/bin/env python3
"""Confluent's serializers for JavaScript and the client of franz-go, inside a tenant and outside."""

import os
import pathlib
import subprocess
import unittest
from collections.abc import Iterator

from harness import toolchains
from harness.test_cache import made_once, step
from schemas.registry_case import HERE, PAYLOADS, RegistryCase

TOPICS = ("Avro", "Json", "Protobuf")
RECORDS = '{"a":"one"}\n{"a":"two","b":2}\n' * len(TOPICS)


def install_packages(folder: pathlib.Path) -> None:
    step("cp", *HERE.glob("node/*.json"), folder)
    step("npm", "ci", "--no-audit", "--no-fund", "--ignore-scripts", cwd=folder)


class Serializers(RegistryCase):
    def consume(self, option: str) -> str:
        return "".join(self.muir("consume", "-t", topic, "-e", option) for topic in TOPICS)

    def brokers(self) -> Iterator[str]:
        for has_tenants in False, True:
            self.start(has_tenants=has_tenants)
            for topic in TOPICS:
                self.side.create_topic(topic, configs=PAYLOADS)
            yield self.side.client_bootstrap
            self.assertEqual(self.consume("--decode"), RECORDS)

    def test_javascript(self) -> None:
        packages = made_once("serializers-node", [HERE / "node/package-lock.json"], install_packages) / "node_modules"

        def run(mode: str, broker: str, given: str = "") -> str:
            return subprocess.check_output(["node", HERE / "node/evolve.js", mode, f"http://{broker}"], input=given, text=True, timeout=180,
                                           env={**os.environ, "NODE_PATH": str(packages)})

        for broker in self.brokers():
            self.muir("produce", "-J", given=run("write", broker))
            self.assertEqual(run("read", broker, self.consume("-J")), RECORDS)

    def test_go(self) -> None:
        for broker in self.brokers():
            step(toolchains.go(), "run", "-mod=readonly", ".", broker, cwd=HERE / "go",
                 env={**os.environ, "GOTOOLCHAIN": "local", "CGO_ENABLED": "0"})


if __name__ == "__main__":
    unittest.main()
