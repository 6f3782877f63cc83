"""Compares two dumps of what a broker serves."""

import difflib


def compare(before, after, what):
    old, new = before.read_text().splitlines(), after.read_text().splitlines()
    if old == new:
        return len(new)
    difference = list(difflib.unified_diff(old, new, "before", "after", lineterm="", n=1))
    raise AssertionError(f"{what}: {len(difference)} lines differ\n" + "\n".join(line[:300] for line in difference[:30]))
