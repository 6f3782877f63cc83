#!/usr/bin/env python3
# test compat/container-commands tier=deep seconds=300
"""The commands that compose files and Helm charts run work with the scripts of the image.  Needs root.

image_test.py repeats these tests in the real image, and those of `KafkaScripts` with Apache Kafka's own tools.
"""

import os
import subprocess
import sys
import unittest

from harness import private_machine
from install.container import command_cases
from install.test_libraries.local_image import LocalImage


class KafkaScripts(command_cases.KafkaScripts):
    new_image = LocalImage


class OtherCommands(command_cases.OtherCommands):
    new_image = LocalImage


class StartCommands(command_cases.StartCommands):
    new_image = LocalImage


if __name__ == "__main__":
    if os.getuid() != 0:
        print("skipped: only root can run a container as another user")
        sys.exit(private_machine.SKIPPED)
    private_machine.enter()
    os.umask(0o022)
    subprocess.run(["mount", "-t", "tmpfs", "tmpfs", "/run"], check=True)
    private_machine.be("localhost", ["127.0.0.1 localhost"])
    unittest.main()
