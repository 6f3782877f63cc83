#!/usr/bin/env python3
"""sbom.py BUILD_DIRECTORY VERSION: prints the bill of materials of build/muir, as CycloneDX JSON.

Its components are the Debian packages that are in the program: of the shared libraries that it needs, and of the headers
that its objects were compiled with.
"""

import json
import pathlib
import re
import sys
import urllib.parse
from collections.abc import Iterable, Mapping

from debian_root import DebianRoot, Package, output_of

OBJECT = re.compile(r"(\S+): #deps ")


def included_files(listing: str, objects: set[str]) -> set[str]:
    """The paths that `ninja -t deps` lists for `objects`."""
    found: set[str] = set()
    is_wanted = False
    for line in listing.splitlines():
        if head := OBJECT.match(line):
            is_wanted = head[1] in objects
        elif is_wanted and line.strip():
            found.add(line.strip())
    return found


def packages_of_headers(build: pathlib.Path) -> set[Package]:
    """The headers of a cross compiler belong to this machine, and those of the libraries to the root of the build."""
    objects = set(output_of("ninja", "-C", build, "-t", "inputs", "muir").splitlines())
    files = {(build / name).resolve() for name in included_files(output_of("ninja", "-C", build, "-t", "deps"), objects)}
    roots = {DebianRoot.of_machine(), DebianRoot.of_build(build)}
    return {package for root in roots for package in root.packages_of(file for file in files if file.is_relative_to(root.path / "usr"))}


def component(package: Package, use: str) -> dict[str, object]:
    version = urllib.parse.quote(package.version, safe="")
    purl = f"pkg:deb/debian/{package.name}@{version}?arch={package.architecture}"
    return {"type": "library", "bom-ref": purl, "name": package.name, "version": package.version, "purl": purl,
            "properties": [{"name": "muir:source-package", "value": package.source}, {"name": "muir:use", "value": use}]}


def bill(version: str, uses: Mapping[str, Iterable[Package]]) -> str:
    components = [component(package, use) for use, packages in uses.items() for package in sorted(packages)]
    program = {"type": "application", "bom-ref": "muir", "name": "muir", "version": version,
               "licenses": [{"license": {"id": "Apache-2.0"}}]}
    return json.dumps({"bomFormat": "CycloneDX", "specVersion": "1.5", "version": 1, "metadata": {"component": program},
                       "components": components,
                       "dependencies": [{"ref": "muir", "dependsOn": [one["bom-ref"] for one in components]}]}, indent=2)


def main() -> None:
    build, version = pathlib.Path(sys.argv[1]), sys.argv[2]
    root = DebianRoot.of_build(build)
    linked = root.packages_of(root.needed_libraries([build / "muir"]))
    print(bill(version, {"shared library": linked, "headers": packages_of_headers(build)}))


if __name__ == "__main__":
    main()
