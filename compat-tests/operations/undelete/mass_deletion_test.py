#!/usr/bin/env python3
# test compat/undelete/mass_deletion tier=deep seconds=900
"""Runs librdkafka_test.py with the Python that has that client."""

import os
import pathlib

from operations.links.load.client_load import librdkafka_host

if __name__ == "__main__":
    python = librdkafka_host()[0]
    os.execv(python, [python, pathlib.Path(__file__).with_name("librdkafka_test.py")])
