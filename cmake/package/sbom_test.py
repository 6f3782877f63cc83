#!/usr/bin/env python3
"""The bill of materials, and the versions of packages."""

import json
import pathlib
import subprocess
import tempfile
import unittest

import sbom
from debian_root import DebianRoot, Package, output_of
from package_version import package_version

DEPS = """\
CMakeFiles/muir.dir/main.cc.o: #deps 3, deps mtime 1 (VALID)
    ../server/cli/main.cc
    /usr/include/CLI/CLI.hpp

CMakeFiles/other_test.dir/a.cc.o: #deps 1, deps mtime 1 (VALID)
    /usr/include/gtest/gtest.h

"""
SSL = Package("libssl3", "openssl", "3.0.17-1~deb12u2+b1", "amd64")
CLI = Package("libcli11-dev", "cli11", "2.1.2+ds-1", "all")


class Sbom(unittest.TestCase):
    def test_finds_the_packages_of_libraries_that_are_needed_through_others(self) -> None:
        root = DebianRoot.of_machine()
        sources = {package.source for package in root.packages_of(root.needed_libraries([root.library("libcurl.so.4")]))}
        self.assertLessEqual({"openssl", "glibc", "keyutils"}, sources)  # Only Kerberos needs the last one.

    def test_takes_the_headers_of_the_program_only(self) -> None:
        self.assertEqual(sbom.included_files(DEPS, {"CMakeFiles/muir.dir/main.cc.o"}),
                         {"../server/cli/main.cc", "/usr/include/CLI/CLI.hpp"})

    def test_names_each_package_once_by_its_purl(self) -> None:
        bill = json.loads(sbom.bill("0.1.0", {"shared library": [SSL], "headers": [CLI]}))
        purls = ["pkg:deb/debian/libssl3@3.0.17-1~deb12u2%2Bb1?arch=amd64",
                 "pkg:deb/debian/libcli11-dev@2.1.2%2Bds-1?arch=all"]
        self.assertEqual([one["purl"] for one in bill["components"]], purls)
        self.assertEqual(bill["dependencies"], [{"ref": "muir", "dependsOn": purls}])


class Versions(unittest.TestCase):
    def test_only_the_tagged_commit_has_the_plain_number_and_the_others_sort_around_it(self) -> None:
        tree = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        (tree / "CMakeLists.txt").write_text("project(muir VERSION 1.2.3 LANGUAGES CXX)\n")
        commit = "commit --allow-empty -m test"
        versions = []
        for commands in ["init", commit], [commit, "tag other"], ["tag v1.2.3"], [commit]:
            for command in commands:
                output_of("git", "-C", tree, "-c", "user.name=test", "-c", "user.email=test@localhost", *command.split())
            versions.append(package_version(tree))
        self.assertEqual([version[:6] for version in versions], ["1.2.3~", "1.2.3~", "1.2.3", "1.2.3+"])
        for earlier, later in versions[1:3], versions[2:]:
            subprocess.run(["dpkg", "--compare-versions", earlier, "lt", later], check=True)


if __name__ == "__main__":
    unittest.main()
