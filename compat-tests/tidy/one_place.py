"""What has exactly one place: the mapping of our errors to Kafka's, the handler of each API key, the names in the metadata,
and each test's tier."""

import fnmatch
import re

from harness.declared_tests import BEGINNING

TO_WIRE = "server/errors/to_wire.cc"
CATALOG = "server/metadata/state/state_catalog.h"
MARK = re.compile(r'"@[a-z-]+:')
STATEMENT = re.compile(r"[;{}]")
STRING = re.compile(r'"(?:\\.|[^"\\\n])*"')
COMMENT = re.compile(r"//[^\n]*|/\*.*?\*/", re.DOTALL)
TESTING = re.compile(r"_(test|fuzz|bench)\.cc$")


def check(tree):
    mapping = list(mapping_files(tree))
    for path in mapping:
        if path != TO_WIRE:
            yield f"{path}: turns our errors into Kafka's; only {TO_WIRE} does"
    exists = any((tree.root / "server" / "handlers").glob("*.cc"))
    if exists and TO_WIRE not in mapping:
        yield f"{TO_WIRE}: does not turn our errors into Kafka's, and nothing else may"


def mapping_files(tree):
    """Files in which one statement names both an error of ours and one of Kafka's."""
    for path, text in tree.of_kind(".cc", ".h"):
        if path.parts[0] != "server" or TESTING.search(path.name):
            continue
        code = COMMENT.sub("", STRING.sub('""', text))
        if any("Errc::" in one and "ErrorCode::" in one for one in STATEMENT.split(code)):
            yield str(path)


def check_marks(tree):
    """Nothing is stored in the metadata under a name that has no kind."""
    for path, text in tree.of_kind(".cc", ".h"):
        if path.parts[0] == "server" and str(path) != CATALOG and not TESTING.search(path.name) and MARK.search(text):
            yield f"{path}: spells a name of Muir's own metadata; only {CATALOG} does"


def check_handlers(tree, api_names):
    """`api_names`: what the broker advertises, as the schemas spell it."""
    for name in sorted(api_names):
        file = re.sub(r"(?<=[a-z0-9])(?=[A-Z])", "_", name).lower() + ".cc"
        if not (tree.root / "server" / "handlers" / file).exists():
            yield f"server/handlers/{file}: {name} is advertised, and has no handler file of its own"


def check_declarations(tree):
    """A test script declares itself, unless another file runs it."""
    scripts = {path: text for path, text in tree.of_kind(".py", ".sh", ".txt") if path.parts[0] in ("compat-tests", "dev")}
    for path, text in scripts.items():
        name = re.compile(rf"\b{path.stem}\b|\*browser_test" if path.stem.endswith("browser_test") else rf"\b{path.stem}\b")
        has_namesake = any(where.name == path.name and where != path for where in scripts)
        in_folder = re.compile(rf"\b{path.parent.name}[/.]{path.stem}\b")
        if path.name.endswith("_test.py") and not BEGINNING.search(text) and not any(
                (in_folder if has_namesake and where.parent != path.parent else name).search(other)
                for where, other in scripts.items() if where != path and "tidy" not in where.parts):
            yield f"{path}: nothing runs it; declare its test as harness/declared_tests.py describes"
    lists = {path.parent: re.split(r"[\s()]+", text) for path, text in scripts.items() if path.name == "CMakeLists.txt"}
    for path, _ in tree.of_kind(".cc"):
        if path.parts[0] == "compat-tests" and path.name.endswith("_test.cc") and not any(
                fnmatch.fnmatch(path.relative_to(folder), word)
                for folder, words in lists.items() if folder in path.parents for word in words):
            yield f"{path}: nothing builds it; name it in compat-tests/CMakeLists.txt"
