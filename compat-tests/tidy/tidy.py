#!/usr/bin/env python3
# test tidy tier=first seconds=180
"""tidy.py [ROOT]: checks the tree against its own rules and prints a line for each breach; --graph prints its libraries."""

import pathlib
import sys

import doc_index
import doc_links
import doc_paths
import includes
import lengths
import local_names
import names
import one_place
import python_imports
import reference_version
from source_tree import SourceTree, libraries_of, used_by

HERE = pathlib.Path(__file__).resolve().parent


def complaints(root, api_names=()):
    tree = SourceTree(root)
    libraries = libraries_of(tree.root)
    yield from doc_index.check(tree)
    yield from doc_links.check(tree)
    yield from doc_paths.check(tree)
    yield from includes.check(tree, libraries)
    yield from lengths.check(tree)
    yield from local_names.check(tree, libraries)
    yield from names.check(tree)
    yield from one_place.check(tree)
    yield from python_imports.check(tree)
    yield from one_place.check_declarations(tree)
    yield from one_place.check_marks(tree)
    yield from reference_version.check(tree)
    yield from one_place.check_handlers(tree, api_names)


def print_graph(root):
    """The libraries of the tree, each with those that it may include."""
    libraries = libraries_of(root)
    for name in libraries:
        print(f"{name}: {' '.join(sorted(used_by(name, libraries)))}")


def main():
    if sys.argv[1:] == ["--graph"]:
        return print_graph(HERE.parent.parent)
    found = list(complaints(sys.argv[1] if len(sys.argv) > 1 else HERE.parent.parent))
    print("\n".join(found) if found else "tidy")
    return 1 if found else 0


if __name__ == "__main__":
    sys.exit(main())
