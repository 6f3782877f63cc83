"""The sources of a folder are compiled in batches, so no two of them define the same name for themselves.

A compiler would notice only those that share a batch today, and it would take two functions for overloads.

No two headers define the same type either.  A linker would silently use the inline functions of one for both.
"""

import collections
import json
import pathlib
import re
import subprocess
from collections.abc import Iterator
from typing import Any

from source_tree import SourceTree

TOP_FOLDERS = ("wire", "storage", "auth", "server")
NEVER_BATCHED = re.compile(r"(_fuzz|_bench|_testing|/main)\.cc$")
NOT_A_NAME = re.compile(r"__anon|operator\b|(TYPED_|INSTANTIATE_)?TEST")
ANONYMOUS = re.compile(r"(::)?__anon\w+")

Tag = dict[str, Any]


def definitions(tree: SourceTree, suffix: str) -> Iterator[Tag]:
    """Yields the types, aliases, variables and functions that stand directly in a namespace."""
    paths = [str(path) for path, _ in tree.of_kind(suffix) if path.parts[0] in TOP_FOLDERS and not NEVER_BATCHED.search(str(path))]
    command = ["ctags", "--output-format=json", "--fields=+KZt", "--fields-C++=+{specialization}", "--kinds-C++=cfgstuv",
               "-f", "-", "-L", "-"]
    lines = subprocess.run(command, input="\n".join(paths), cwd=tree.root, capture_output=True, text=True, check=True).stdout
    for tag in map(json.loads, lines.splitlines()):
        if tag.get("scopeKind") in ("namespace", None) and not NOT_A_NAME.match(tag["name"]):
            yield tag


def is_allowed(tags: list[Tag]) -> bool:
    """Equal aliases may be repeated, and the functions of a header may be overloaded in several sources."""
    are_equal_aliases = all(tag["kind"] == "typedef" for tag in tags) and len({tag.get("typeref") for tag in tags}) == 1
    return are_equal_aliases or all(tag["kind"] == "function" and not ANONYMOUS.search(tag.get("scope", "")) for tag in tags)


def check_types_of_headers(tree: SourceTree) -> Iterator[str]:
    by_name = collections.defaultdict(set)
    for tag in definitions(tree, ".h"):
        if tag["kind"] in ("class", "struct", "union", "enum") and "specialization" not in tag:
            by_name[tag.get("scope", ""), tag["name"]].add(tag["path"])
    for (_, name), paths in by_name.items():
        first, *others = sorted(paths)
        if others:
            yield f"{first}: defines `{name}`, as {' and '.join(others)} does: share it or rename one"


def check(tree: SourceTree) -> Iterator[str]:
    yield from check_types_of_headers(tree)
    by_name = collections.defaultdict(list)
    for tag in definitions(tree, ".cc"):
        path = pathlib.PurePath(tag["path"])
        by_name[path.parent, path.name.endswith("_test.cc"), ANONYMOUS.sub("", tag.get("scope", "")), tag["name"]].append(tag)
    for (*_, name), tags in by_name.items():
        paths = sorted({tag["path"] for tag in tags})
        if len(paths) > 1 and not is_allowed(tags):
            yield f"{paths[0]}: defines `{name}`, as {' and '.join(paths[1:])} does: share it or rename one"
