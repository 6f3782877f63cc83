"""The sources of a library are compiled in batches, so no two of them define the same name for themselves.

A compiler would notice only those that share a batch today, and it would take two functions for overloads.

No two headers define the same type either.  A linker would silently use the inline functions of one for both.
Nor does a source define a type of a header's name, which another source of its batch may include.
"""

import collections
import json
import re
import subprocess
from collections.abc import Iterator
from typing import Any

from includes import TOP_FOLDERS
from source_tree import Library, SourceTree, library_of

NEVER_BATCHED = re.compile(r"(_fuzz|_bench|/main)\.cc$")
SIMULATION = "compat-tests/faults/simulation/"
BATCHED = (*TOP_FOLDERS, SIMULATION)
TYPES = ("class", "struct", "union", "enum")
NOT_A_NAME = re.compile(r"__anon|operator\b|(TYPED_|INSTANTIATE_)?TEST")
ANONYMOUS = re.compile(r"(::)?__anon\w+")

Tag = dict[str, Any]


def definitions(tree: SourceTree, suffix: str) -> Iterator[Tag]:
    """Yields the types, aliases, variables and functions that stand directly in a namespace."""
    paths = [str(path) for path, _ in tree.of_kind(suffix) if str(path).startswith(BATCHED) and not NEVER_BATCHED.search(str(path))]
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


def check_types_of_headers(tree: SourceTree, local: list[Tag]) -> Iterator[str]:
    shared = collections.defaultdict(list)
    for tag in definitions(tree, ".h"):
        if tag["kind"] in (*TYPES, "typedef") and "specialization" not in tag:
            shared[tag.get("scope", ""), tag["name"]].append(tag)
    clashes = [[tag for tag in tags if tag["kind"] in TYPES] for tags in shared.values()]
    for tag in local:
        if tag["kind"] in (*TYPES, "typedef") and ANONYMOUS.search(scope := tag.get("scope", "")):
            scopes = {ANONYMOUS.sub("", scope), "muir"}
            clashes += [[tag, other] for one in scopes for other in shared.get((one, tag["name"]), []) if not is_allowed([tag, other])]
    for tags in clashes:
        if len(paths := sorted({tag["path"] for tag in tags})) > 1:
            yield f"{paths[0]}: defines `{tags[0]['name']}`, as {' and '.join(paths[1:])} does: share it or rename one"


def batch_kind(path: str, libraries: dict[str, Library]) -> tuple[str | None, str]:
    """Sources with the same result may share a batch."""
    part = re.match(rf"{SIMULATION}(system/|libc/)?", path)
    return part[0] if part else library_of(path, libraries), next(iter(re.findall(r"_(test|testing)\.", path)), "")


def check(tree: SourceTree, libraries: dict[str, Library]) -> Iterator[str]:
    local = list(definitions(tree, ".cc"))
    yield from check_types_of_headers(tree, local)
    by_name = collections.defaultdict(list)
    for tag in local:
        by_name[batch_kind(tag["path"], libraries), ANONYMOUS.sub("", tag.get("scope", "")), tag["name"]].append(tag)
    for (*_, name), tags in by_name.items():
        paths = sorted({tag["path"] for tag in tags})
        if len(paths) > 1 and not is_allowed(tags):
            yield f"{paths[0]}: defines `{name}`, as {' and '.join(paths[1:])} does: share it or rename one"
