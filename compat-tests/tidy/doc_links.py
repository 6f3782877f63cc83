"""Every relative link of a Markdown file leads to a file and a heading, and every page that a source file names exists."""

import collections
import pathlib
import re
import urllib.parse
from collections.abc import Iterator

from source_tree import SourceTree

FENCED = re.compile(r"^ *```.*?^ *```$", re.MULTILINE | re.DOTALL)
CODE = re.compile(r"(`+)[^`]+?\1")
HEADING = re.compile(r"^#{1,6} +(.+?) *$", re.MULTILINE)
LINK = re.compile(r"\]\(([^)\s]+)(?: \"[^\"]*\")?\)|^\[[^\]]+\]: +(\S+)|<(?:img|a) [^>]*(?:src|href)=\"([^\"]+)\"", re.MULTILINE)
# Not after a slash or a colon: that is a part of a URL, or a file of an earlier commit (COMMIT:PATH).
NAMED_PAGE = re.compile(r"(?<![\w/:.-])(?:\.\./)*((?:docs|wire|storage|auth|server|cmake)/[\w./-]+\.md(?:#[\w-]+)?)")
INVENTS_PAGES = {"tidy_test.py"}


def anchors(page: pathlib.Path) -> set[str]:
    """Returns the anchors that GitHub makes of the headings.  A repeated one gets -1, -2 and so on."""
    found: set[str] = set()
    seen: collections.Counter[str] = collections.Counter()
    for heading in HEADING.findall(FENCED.sub("", page.read_text(encoding="utf-8"))):
        words = re.sub(r"\]\([^)]*\)", "", heading).lower()
        anchor = re.sub(r"[^\w -]", "", words).replace(" ", "-")
        found.add(f"{anchor}-{seen[anchor]}" if seen[anchor] else anchor)
        seen[anchor] += 1
    return found


def fault_of(link: str, source: pathlib.Path, base: pathlib.Path, root: pathlib.Path) -> str | None:
    name, _, anchor = urllib.parse.unquote(link).partition("#")
    target = (base / name).resolve() if name else source
    if not target.is_relative_to(root) or not target.exists():
        return "which does not exist"
    if anchor and target.suffix == ".md" and anchor not in anchors(target):
        return "but that page has no such heading"
    return None


def links_of(text: str) -> set[str]:
    links = {"".join(groups) for groups in LINK.findall(CODE.sub("", FENCED.sub("", text)))}
    return {link for link in links if not urllib.parse.urlsplit(link).scheme}


def check(tree: SourceTree) -> Iterator[str]:
    for path in tree.files:
        name, content = path.relative_to(tree.root), path.read_bytes()
        if b"\0" in content or path.name in INVENTS_PAGES:
            continue
        text = content.decode("utf-8", errors="replace")
        links = links_of(text) if path.suffix == ".md" else set()
        for link in sorted(links):
            if fault := fault_of(link, path, path.parent, tree.root):
                yield f"{name}: links to {link}, {fault}"
        named = set(NAMED_PAGE.findall(text)) if ".md" in text else set()
        for page in sorted(page for page in named if not any(link.endswith(page) for link in links)):
            if fault := fault_of(page, path, tree.root, tree.root):
                yield f"{name}: names {page}, {fault}"
