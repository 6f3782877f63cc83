"""Checks the imports of compat-tests: each subject imports only itself and the harness, and no test script is a library."""

import ast
import pathlib
import re
import sys
from collections.abc import Iterator

from source_tree import SourceTree

TESTS = "compat-tests"
HARNESS = "harness"
FOLDERS = {HARNESS, "bench", "clients", "faults", "install", "operations", "plugins", "protocol", "proxy", "schemas", "security",
           "storage", "tenants", "tidy"}
# These are no packages.  Their scripts import the files beside them by name, and nothing else imports those.
PLAIN_FOLDERS = {"bench", "tidy", "clients/ecosystem/python", "faults/simulation/mutants"}
# The client repeats a request with a growing pause, and tells its observer which exchange is the last.
MAY_POLL = {f"{HARNESS}/polling.py", f"{HARNESS}/schema_client.py"}
# These send malformed requests or removed versions, or need exact bytes or speed.  All others encode from the schemas.
MAY_PACK_REQUESTS = {
    "clients/invalid_text_test.py", "faults/cluster/response_limit_test.py", "harness/kafka_messages.py", "harness/many_partitions.py",
    "harness/request_fields.py", "harness/schema_client.py", "protocol/input/bad_input_test.py", "protocol/input/negotiation_test.py",
    "protocol/quota/quota_test.py", "proxy/fake_upstream_test.py", "security/attacks/attackers.py", "security/cves_test.py",
    "proxy/removed_requests.py", "proxy/switch_test.py", "security/sasl_states_test.py", "storage/disk/offsets_compaction_test.py"}
PACKING = ([HARNESS, "raw_connection", "request_header"], [HARNESS, "request_fields", "ask"])
LATE_IMPORT = re.compile(r"^(?:import|from) .*# noqa:.*E402", re.MULTILINE)


def check(tree: SourceTree) -> Iterator[str]:
    scripts = {path.relative_to(TESTS): text for path, text in tree.of_kind(".py") if path.parts[0] == TESTS}
    stems = {path.stem for path in scripts if path.suffix == ".py"}
    for path, text in scripts.items():
        module = ast.parse(text, str(path))
        problems = [*check_place(path), *check_search_path(module, text), *check_waiting(path, module)]
        for name in imported_names(module):
            is_neighbour = str(path.parent) in PLAIN_FOLDERS and path.with_name(f"{name[0]}.py") in scripts
            problems += check_import(path, name, is_neighbour, stems)
        yield from (f"{TESTS}/{path}: {problem}" for problem in dict.fromkeys(problems))


def check_place(path: pathlib.Path) -> Iterator[str]:
    """Python searches the folder of a script first, so a file there hides a package of the same name."""
    if path.parts[0] not in FOLDERS:
        yield f"is in none of the folders {', '.join(sorted(FOLDERS))}"
    hides_subject = path.stem == path.parts[0] and str(path.parent) not in PLAIN_FOLDERS
    if hides_subject or path.stem == HARNESS or path.stem in sys.stdlib_module_names:
        yield f"hides the module {path.stem} from the scripts beside it; rename it"


def check_search_path(module: ast.Module, text: str) -> Iterator[str]:
    if any(isinstance(node, ast.Attribute) and node.attr == "path" and ast.unparse(node) == "sys.path" for node in ast.walk(module)):
        yield "uses sys.path; ctest and `./dev script` set PYTHONPATH"
    if LATE_IMPORT.search(text):
        yield "suppresses E402; move the import to the top"


def check_waiting(path: pathlib.Path, module: ast.Module) -> Iterator[str]:
    if str(path) in MAY_POLL:
        return
    for node in module.body:
        if isinstance(node, ast.FunctionDef) and node.name in ("eventually", "wait_until"):
            yield f"defines {node.name}; use harness.polling.eventually"
    for loop in ast.walk(module):
        if isinstance(loop, ast.While) and "time.sleep(" in (code := ast.unparse(loop)) and "deadline" in code:
            yield f"polls in a loop of its own in line {loop.lineno}; use harness.polling.eventually"


def imported_names(module: ast.Module) -> Iterator[list[str]]:
    """Yields the parts of each name: [a, b, c] for `from a.b import c`.  The first part of a relative import is empty."""
    for node in ast.walk(module):
        if isinstance(node, ast.Import):
            yield from (alias.name.split(".") for alias in node.names)
        elif isinstance(node, ast.ImportFrom):
            yield from (f"{'.' * node.level}{node.module or ''}.{alias.name}".split(".") for alias in node.names)


def check_import(path: pathlib.Path, name: list[str], is_neighbour: bool, stems: set[str]) -> Iterator[str]:
    if name in PACKING and str(path) not in MAY_PACK_REQUESTS:
        yield "packs requests by hand; use harness.schema_client, or add the file to MAY_PACK_REQUESTS"
    first = name[0]
    if script := next((part for part in name if part.endswith("_test") and part in stems), None):
        yield f"imports from {script}.py; move what both need into a module"
    elif is_neighbour:
        return
    elif first in FOLDERS:
        if first not in (HARNESS, path.parts[0]):
            yield f"imports from {first}; move what two subjects need into {HARNESS}"
    elif not first or first in stems:
        yield f"imports {first or 'a relative name'}; spell the module from {TESTS}, as in {HARNESS}.polling"
