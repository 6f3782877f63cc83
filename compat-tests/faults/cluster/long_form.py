"""Marks the test cases that take too long for CI.  `./dev suites cluster` runs them too."""

import os
import unittest

IS_LONG = os.environ.get("LONG") == "1"
long_form = unittest.skipUnless(IS_LONG, "runs with LONG=1")
