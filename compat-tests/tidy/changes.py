#!/usr/bin/env python3
"""changes.py record | unit | fuzz: knows what has changed since the last commit for which .ci/run has passed.

`record` notes that this commit has passed, in the cache of the tests.  The others print a regular expression for the labels
of the libraries whose unit tests or fuzzers have to run.  MUIR_PASSED_COMMIT names another commit, or `none`.  If none is
known, everything has changed.
"""

import os
import subprocess
import sys

from harness.paths import ROOT
from harness.test_cache import CACHE
from source_tree import Library, libraries_of, library_of, used_by

PASSED = CACHE / "passed-commit"
WITHOUT_EFFECT_ON_FUZZERS = ("docs/", "docker/", "compat-tests/")


def git(*words: str) -> str:
    return subprocess.run(["git", *words], cwd=ROOT, check=True, capture_output=True, text=True).stdout


def passed_commit() -> str | None:
    commit = os.environ.get("MUIR_PASSED_COMMIT") or (PASSED.read_text(encoding="ascii").strip() if PASSED.exists() else "none")
    try:
        return git("rev-parse", "--verify", f"{commit}^{{commit}}").strip()
    except subprocess.CalledProcessError:
        return None


def changed_files() -> set[str] | None:
    """Includes what is not committed.  Returns None if no commit of this clone is known to have passed."""
    if (commit := passed_commit()) is None:
        return None
    return set((git("diff", "--name-only", "--no-renames", commit) + git("ls-files", "--others", "--exclude-standard")).splitlines())


def affected(libraries: dict[str, Library], changed: set[str] | None, kind: str) -> set[str]:
    """Some unit tests read the manual, or samples of compat-tests."""
    harmless = WITHOUT_EFFECT_ON_FUZZERS if kind == "fuzz" else ()
    touched = {library_of(name, libraries) for name in changed or ()
               if not name.startswith(harmless) and not (kind == "fuzz" and name.endswith(".md"))}
    if changed is None or None in touched:
        return set(libraries)
    return {name for name in libraries if touched & {name, *used_by(name, libraries)}}


def main(verb: str) -> None:
    if verb != "record":
        names = affected(libraries_of(ROOT), changed_files(), verb)
        print(f"^({'|'.join(sorted(name.replace('/', '_') for name in names)) or 'none'})$")
    elif not git("status", "--porcelain"):
        CACHE.mkdir(parents=True, exist_ok=True)
        PASSED.write_text(git("rev-parse", "HEAD"), encoding="ascii")


if __name__ == "__main__":
    main(sys.argv[1])
