"""The files that docs/internals/life-of-a-request.md names exist."""

import re

PAGE = "docs/internals/life-of-a-request.md"
PATH = re.compile(r"`([\w.-]+(?:/[\w.-]+)+)`")


def check(tree):
    page = tree.root / PAGE
    if not page.exists():
        return
    for name in sorted(set(PATH.findall(page.read_text(encoding="utf-8")))):
        if not (tree.root / name).exists():
            yield f"{PAGE}: names `{name}`, which does not exist"
