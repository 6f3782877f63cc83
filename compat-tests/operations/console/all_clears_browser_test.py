#!/usr/bin/env python3
"""The situations of operations/all_clears, also on the screens."""

import contextlib
import pathlib
import tempfile
import unittest

from operations.all_clears import situations
from operations.console.browser import Browser


class WithScreens(situations.Case):
    def setUp(self) -> None:
        super().setUp()
        folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(ignore_cleanup_errors=True)))
        self.browser = self.enterContext(contextlib.closing(Browser(folder)))


class Nodes(WithScreens, situations.Nodes):
    pass


class Services(WithScreens, situations.Services):
    pass


if __name__ == "__main__":
    unittest.main()
