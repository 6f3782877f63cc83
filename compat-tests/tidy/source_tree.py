"""The files of the tree that somebody wrote, and the table of libraries that CMakeLists.txt declares."""

import pathlib
import re
from typing import NamedTuple

NOT_OURS = {".git", "build", "build-optimized", "data", "__pycache__"}
SHEBANGS = {"bash": ".sh", "sh": ".sh", "python3": ".py"}


class SourceTree:
    def __init__(self, root):
        self.root = pathlib.Path(root).resolve()
        self.files = sorted(self._walk(self.root))

    def of_kind(self, *suffixes):
        """(path from the root, text) of each file with one of these suffixes; scripts count by their first line."""
        for path in self.files:
            if self._kind(path) in suffixes:
                yield path.relative_to(self.root), path.read_text(encoding="utf-8", errors="replace")

    def _walk(self, folder):
        for entry in folder.iterdir():
            if entry.is_symlink() or entry.name in NOT_OURS:
                continue
            if entry.is_dir():
                yield from self._walk(entry)
            else:
                yield entry

    @staticmethod
    def _kind(path):
        if path.suffix:
            return path.suffix
        with open(path, "rb") as file:
            first = file.readline(200).decode("utf-8", errors="replace")
        if not first.startswith("#!"):
            return ""
        return SHEBANGS.get(re.split(r"[/ ]", first.strip())[-1], "")


class Library(NamedTuple):
    uses: list[str]
    folders: list[str]  # From the lowest.


def libraries_of(root: pathlib.Path) -> dict[str, Library]:
    """Reads the lines `muir_library` of the root CMakeLists.txt, in their order."""
    text = re.sub(r"#[^\n]*", "", (root / "CMakeLists.txt").read_text(encoding="utf-8"))
    libraries = {}
    for name, rest in re.findall(r"^muir_library\(([\w/]+)([^)]*)\)", text, re.MULTILINE):
        lists = {keyword: words.split() for keyword, words in re.findall(r"([A-Z]+)([^A-Z]*)", rest)}
        libraries[name] = Library(lists.get("USES", []), [str(pathlib.PurePath(name, part)) for part in lists.get("PARTS", ["."])])
    return libraries


def library_of(path: str, libraries: dict[str, Library]) -> str | None:
    return next((name for name in libraries if path.startswith(f"{name}/")), None)


def used_by(name: str, libraries: dict[str, Library]) -> set[str]:
    """Returns the libraries below this one, also those that it uses through others."""
    return {lower for used in libraries[name].uses for lower in (used, *used_by(used, libraries))}
