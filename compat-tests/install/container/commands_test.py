#!/usr/bin/env python3
# test compat/container-commands tier=deep seconds=300
"""The commands that compose files and Helm charts run work with the scripts of the image.  Needs root.

image_test.py repeats these tests in the real image, and those of `KafkaScripts` with Apache Kafka's own tools.
"""

import unittest

from install.container import command_cases
from install.test_libraries.local_image import LocalImage, enter_machine


class KafkaScripts(command_cases.KafkaScripts):
    new_image = LocalImage


class OtherCommands(command_cases.OtherCommands):
    new_image = LocalImage


class StartCommands(command_cases.StartCommands):
    new_image = LocalImage


if __name__ == "__main__":
    enter_machine()
    unittest.main()
