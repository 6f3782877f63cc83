#!/usr/bin/env python3
# test compat/schemas/json tier=deep seconds=900: {} json
# test compat/schemas/protobuf tier=deep seconds=900: {} protobuf
# test compat/schemas/python tier=deep seconds=900: {} python
"""Runs json_cases.py, protobuf_cases.py or python_cases.py with the packages that they need.  The argument is the first word."""

import os
import sys

from schemas.registry_case import python_with_serializers

if __name__ == "__main__":
    python = python_with_serializers()
    os.execv(python, [python, "-m", "unittest", f"schemas.{sys.argv[1]}_cases", *sys.argv[2:]])
