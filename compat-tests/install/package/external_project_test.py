#!/usr/bin/env python3
# test compat/external-project tier=deep seconds=300
"""Another project builds and installs the last commit of this tree by ExternalProject_Add with a git URL.

In CI it builds one library and installs the settings; `./dev package --test` sets MUIR_WHOLE and has the program.
"""

import os
import pathlib
import subprocess
import tempfile
import unittest

from harness.paths import ROOT
from harness.test_cache import step

HERE = pathlib.Path(__file__).resolve().parent
IS_WHOLE = "MUIR_WHOLE" in os.environ
PART = ["-DMUIR_TARGET=wire", "-DMUIR_INSTALL_OPTIONS=--component;service"]


@unittest.skipUnless((ROOT / ".git").exists(), "the sources are no clone")
class ExternalProject(unittest.TestCase):
    def test_is_built_from_a_git_url(self) -> None:
        build = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(prefix="external-project-")))
        commit = step("git", "rev-parse", "HEAD", cwd=ROOT).strip()
        step("cmake", "-G", "Ninja", "-S", HERE / "external_project", "-B", build, f"-DMUIR_GIT_URL=file://{ROOT}",
             f"-DMUIR_GIT_TAG={commit}", *([] if IS_WHOLE else PART))
        step("cmake", "--build", build, seconds=3600)
        installed = build / "installed"
        settings = (installed / "etc/muir/server.properties").read_text(encoding="utf-8")
        self.assertIn(f"log.dirs={installed}/var/lib/muir", settings)
        if IS_WHOLE:
            program = subprocess.run([installed / "bin/muir", "--version"], capture_output=True, text=True, check=True)
            self.assertIn("muir", program.stdout)


if __name__ == "__main__":
    unittest.main()
