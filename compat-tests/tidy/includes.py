"""Who may include whom: arrows point one way, and Asio stays where sockets are owned."""

import posixpath
import re

from source_tree import library_of, used_by

# A library uses only those on lower floors.
FLOORS = {"wire": 0, "storage": 1, "auth": 1, "runtime": 2, "config": 3, "schemas": 3, "metadata": 4, "transport": 4, "client": 5,
          "errors": 5, "registry": 5, "tenancy": 5, "kraft": 6, "replica": 6, "request": 6, "coordinator": 7, "net": 7, "broker": 8,
          "proxy": 8, "admin": 9, "handlers": 9, "process": 10, "cli": 11}
TOP_FOLDERS = ("wire", "storage", "auth", "server")
ASIO_FOLDERS = {"server/runtime", "server/net", "server/admin/http"}
INCLUDE = re.compile(r'^\s*#\s*include\s*(["<])([^">]+)[">]', re.MULTILINE)
OF_TESTS = re.compile(r"_(test|testing|fuzz|bench)$")
PAGE = "docs/internals/architecture.md"
ASIO = re.compile(r"boost/(asio|beast)\b")


def check_table(libraries):
    for name, library in libraries.items():
        floor = FLOORS.get(name.removeprefix("server/"))
        if floor is None:
            yield f"CMakeLists.txt: {name} is on no floor"
            continue
        for used in library.uses:
            if used not in libraries:
                yield f"CMakeLists.txt: {name} uses {used}, which is not declared"
            elif (other := FLOORS.get(used.removeprefix("server/"), 0)) >= floor:
                yield f"CMakeLists.txt: {name} on floor {floor} uses {used} on floor {other}"


def check_file(path, text, libraries):
    name, folder = library_of(str(path), libraries), str(path.parent)
    if name is None or folder not in libraries[name].folders:
        yield f"{path}: its folder is not in the table of CMakeLists.txt"
        return
    own = libraries[name].folders
    allowed = {*(own if OF_TESTS.search(path.stem) else own[:own.index(folder) + 1]),
               *(lower for used in used_by(name, libraries) for lower in libraries[used].folders)}
    for quote, target in INCLUDE.findall(text):
        if ASIO.match(target) and not (folder in ASIO_FOLDERS and path.suffix == ".cc"):
            yield f"{path}: includes {target}; Asio belongs to the .cc files of {', '.join(sorted(ASIO_FOLDERS))}"
        if library_of(target, libraries) is None and quote == "<":
            continue
        if library_of(target, libraries) is None:
            yield f'{path}: includes "{target}", which is not spelled from the root'
        elif posixpath.dirname(target) not in allowed:
            yield f"{path}: includes {target}, which the table of CMakeLists.txt does not put below {folder}"


def check_unused(tree, sources, libraries):
    used = {(library_of(str(path), libraries), library_of(target, libraries)) for path, text in sources
            for _, target in INCLUDE.findall(text)}
    page = (tree.root / PAGE).read_text(encoding="utf-8") if (tree.root / PAGE).exists() else None
    for name, library in libraries.items():
        yield from (f"CMakeLists.txt: {name} uses {lower}, and no file there includes it" for lower in library.uses
                    if (name, lower) not in used)
        for folder in library.folders:
            if not (tree.root / folder).is_dir():
                yield f"CMakeLists.txt: {folder} does not exist"
            elif page is not None and f"| `{folder}` |" not in page:
                yield f"{PAGE}: has no row for {folder}"


def check(tree, libraries):
    if problems := list(check_table(libraries)):
        yield from problems
        return
    sources = [(path, text) for path, text in tree.of_kind(".h", ".cc") if path.parts[0] in TOP_FOLDERS]
    yield from check_unused(tree, sources, libraries)
    for path, text in sources:
        yield from check_file(path, text, libraries)
