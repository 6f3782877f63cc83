#!/usr/bin/env python3
"""lint.py python | cpp | changed-cpp: runs the linters on the files that are new since the first release.

Moved files are not new.  `changed-cpp` leaves out the files that have not changed since CHECKED_COMMIT, because all of
them take several minutes.  Exits with 77, which skips the test, where the history of the tree is missing.
"""

import collections
import concurrent.futures
import os
import pathlib
import re
import shutil
import subprocess
import sys
import tempfile

from harness.test_cache import python_environment
from local_names import NEVER_BATCHED, TOP_FOLDERS

HERE = pathlib.Path(__file__).resolve().parent
ROOT = HERE.parent.parent
FIRST_RELEASE = "c225ea9"
CHECKED_COMMIT = "af7645e6"  # All new files were clean here.  Move it forward when `changed-cpp` gets slow.
SKIPPED = 77
TESTS = ("compat-tests/", "_test.py")


def files_since(commit: str, pattern: str, changes: str) -> list[str]:
    """`changes` is a filter of `git diff`."""
    known = subprocess.run(["git", "cat-file", "-e", f"{commit}^{{commit}}"], cwd=ROOT, stderr=subprocess.DEVNULL, check=False)
    if known.returncode != 0:
        print(f"the history of this clone does not reach {commit}: nothing was checked")
        sys.exit(SKIPPED)
    command = ["git", "diff", "--name-only", f"--diff-filter={changes}", "--find-renames=40%", commit, "--", pattern]
    listed = subprocess.run(command, cwd=ROOT, check=True, capture_output=True, text=True).stdout
    return [name for name in listed.splitlines() if (ROOT / name).exists()]


def new_files(pattern: str) -> list[str]:
    return files_since(FIRST_RELEASE, pattern, "A")


def run(*command: str | pathlib.Path) -> bool:
    done = subprocess.run([str(word) for word in command], cwd=ROOT, check=False, stdout=subprocess.PIPE,
                          stderr=subprocess.DEVNULL, text=True)
    if done.returncode != 0:
        print(done.stdout, flush=True)
    return done.returncode == 0


def lint_python() -> bool:
    programs = python_environment("lint", HERE / "lint_requirements.txt") / "bin"
    files = new_files("*.py")
    sources = [name for name in files if not name.startswith(TESTS[0]) and not name.endswith(TESTS[1])]
    is_clean = run(programs / "ruff", "check", "--no-cache", *files)
    return run(programs / "mypy", "--strict", "--cache-dir", os.devnull, *sources) and is_clean


def batches(files: list[str]) -> list[list[str]]:
    """Groups the files that the build may compile together, so that their headers are parsed only once."""
    build = (ROOT / "CMakeLists.txt").read_text(encoding="utf-8")
    compiled_alone = " ".join(re.findall(r"muir_compiled_alone\((.*?)\)", build, re.DOTALL)).split()
    groups = collections.defaultdict(list)
    for name in files:
        is_alone = name in compiled_alone or NEVER_BATCHED.search(name) or not name.startswith(TOP_FOLDERS)
        groups[name if is_alone else os.path.dirname(name), name.endswith(("_test.cc", "_testing.h"))].append(name)
    return list(groups.values())


def clang_tidy(files: list[str]) -> bool:
    """Also reports on the new headers that the files include.  Needs the generated headers of the release build."""
    program = shutil.which("clang-tidy-22") or "clang-tidy-19"  # 22 skips system headers, and takes a third of the time.
    kerberos = subprocess.run(["pkg-config", "--cflags", "mit-krb5-gssapi"], check=True, capture_output=True, text=True)
    fuzzer = subprocess.run(["clang++-19", "-print-file-name=include"], check=True, capture_output=True, text=True)  # libFuzzer's headers.
    flags = ["-xc++", "-std=c++20", "-w", "-I.", "-isystem", "build/generated", "-DSPDLOG_FMT_EXTERNAL",
             "-DSPDLOG_COMPILED_LIB", "-DBOOST_ASIO_NO_DEPRECATED", *kerberos.stdout.split(), "-idirafter", fuzzer.stdout.strip()]
    reported = f"--header-filter=({'|'.join(new_files('*.h') + files)})$"

    def check(batch: list[str]) -> bool:
        with tempfile.NamedTemporaryFile("w", suffix=".cc", encoding="utf-8") as source:
            source.writelines(f'#include "{name}"  // NOLINT(bugprone-suspicious-include)\n' for name in batch)
            source.flush()
            return run(program, "--quiet", "--config-file=.clang-tidy", reported, source.name, "--", *flags)

    groups, is_clean = batches(files), True
    with concurrent.futures.ThreadPoolExecutor(os.cpu_count()) as threads:
        for count, passed in enumerate(threads.map(check, groups), 1):
            is_clean &= passed
            if count % 20 == 0 or count == len(groups):
                print(f"clang-tidy: {count} of {len(groups)} batches", flush=True)
    return is_clean


def lint_cpp() -> bool:
    sources = new_files("*.cc")
    included = "".join((ROOT / name).read_text(encoding="utf-8") for name in sources)
    return clang_tidy(sources + [name for name in new_files("*.h") if name not in included])


def lint_changed_cpp() -> bool:
    changed = files_since(CHECKED_COMMIT, "*", "AMR")
    return clang_tidy([name for name in new_files("*.cc") + new_files("*.h") if name in changed])


if __name__ == "__main__":
    sys.exit(0 if {"python": lint_python, "cpp": lint_cpp, "changed-cpp": lint_changed_cpp}[sys.argv[1]]() else 1)
