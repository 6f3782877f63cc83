"""The index links to each page beside the code and to each decision, and each decision that a file cites exists."""

import pathlib
import posixpath
import re
from collections.abc import Iterator

from doc_links import INVENTS_PAGES, anchors, links_of
from source_tree import SourceTree

INDEX = "docs/internals/README.md"
CODE_FOLDERS = ("wire", "storage", "auth", "server", "cmake")
DECISION = re.compile(r"adr-(\d{3})-")
CITATION = re.compile(r"\bADRs? (\d{3}(?:(?:,| and) \d{3})*)\b")


def check_citations(tree: SourceTree, numbers: set[str]) -> Iterator[str]:
    for path, text in tree.of_kind(".cc", ".h", ".py", ".sh", ".md", ".txt", ".cmake"):
        cited = set(re.findall(r"\d+", " ".join(CITATION.findall(text)))) if path.name not in INVENTS_PAGES else set()
        yield from (f"{path}: cites ADR {number}, which has no heading" for number in sorted(cited - numbers))


def check(tree: SourceTree) -> Iterator[str]:
    index = tree.root / INDEX
    links = links_of(index.read_text(encoding="utf-8")) if index.exists() else set()
    listed = {posixpath.normpath(posixpath.join(posixpath.dirname(INDEX), link)) for link in links}
    pages: dict[str, pathlib.Path] = {}
    for path, _ in tree.of_kind(".md"):
        if path.parts[0] not in CODE_FOLDERS:
            continue
        if str(path) not in listed:
            yield f"{INDEX}: has no link to {path}"
        for anchor in sorted(anchors(tree.root / path)):
            if not (decision := DECISION.match(anchor)):
                continue
            if decision[1] in pages:
                yield f"{path}: ADR {decision[1]} is also in {pages[decision[1]]}"
            pages[decision[1]] = path
            if f"{path}#{anchor}" not in listed:
                yield f"{INDEX}: has no link to ADR {decision[1]}"
    yield from check_citations(tree, set(pages))
