#!/usr/bin/env python3
# test lint/python tier=first seconds=300: {} python
# test lint/cpp tier=deep seconds=1200 cpus=2: {} changed-cpp
"""lint.py python | cpp | changed-cpp: runs the linters on the files that are new since the first release.

Moved files are not new.  `changed-cpp` leaves out the files that have not changed since CI last passed (changes.py), or else
within the last day of commits, because all of them take long.
Exits with 77, which skips the test, where the history of the tree is missing.
"""

import collections
import concurrent.futures
import functools
import os
import pathlib
import re
import shutil
import subprocess
import sys
import tempfile

from changes import git, passed_commit
from harness.test_cache import python_environment
from local_names import BATCHED, NEVER_BATCHED, batch_kind
from source_tree import libraries_of, library_of

HERE = pathlib.Path(__file__).resolve().parent
ROOT = HERE.parent.parent
FIRST_RELEASE = "c225ea9"
BATCH_FILES_MAX = 40
SKIPPED = 77
TESTS = ("compat-tests/", "_test.py")


@functools.cache
def added_files() -> list[str]:
    """A file that keeps its name within its library has moved, however much it has changed."""
    try:
        released = git("ls-tree", "-r", "--name-only", FIRST_RELEASE).splitlines()
    except subprocess.CalledProcessError:
        print(f"the history of this clone does not reach {FIRST_RELEASE}: nothing was checked")
        sys.exit(SKIPPED)
    added = git("diff", "--name-only", "--diff-filter=A", "--find-renames=40%", "-l0", FIRST_RELEASE).splitlines()
    libraries = libraries_of(ROOT)
    former = {(library_of(name, libraries), os.path.basename(name)) for name in released if not (ROOT / name).exists()}
    moved = {name for name in added if (library := library_of(name, libraries)) and (library, os.path.basename(name)) in former}
    return [name for name in added if name not in moved and (ROOT / name).exists()]


def new_files(pattern: str) -> list[str]:
    return [name for name in added_files() if pathlib.PurePath(name).match(pattern)]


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
    compiled_alone, libraries = re.findall(r"set\(MUIR_ALONE(.*?)\)", build, re.DOTALL)[0].split(), libraries_of(ROOT)
    groups = collections.defaultdict(list)
    for name in files:
        is_alone = name in compiled_alone or NEVER_BATCHED.search(name) or not name.startswith(BATCHED)
        groups[name if is_alone else batch_kind(name, libraries)].append(name)
    return [group[at:at + BATCH_FILES_MAX] for group in groups.values() for at in range(0, len(group), BATCH_FILES_MAX)]


def clang_tidy(files: list[str]) -> bool:
    """Also reports on the new headers that the files include."""
    subprocess.run(["cmake", "--build", ROOT / "build", "--target", "messages"], check=True, stdout=subprocess.DEVNULL)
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
    day_before = int(git("log", "-1", "--format=%ct")) - 24 * 3600
    start = passed_commit() or git("rev-list", "-1", f"--before={day_before}", "HEAD").strip() or FIRST_RELEASE
    changed = git("diff", "--name-only", "--find-renames", "-l0", "-G^[^#]", start).splitlines()  # Includes alone do not count.
    return clang_tidy([name for name in new_files("*.cc") + new_files("*.h") if name in changed])


if __name__ == "__main__":
    sys.exit(0 if {"python": lint_python, "cpp": lint_cpp, "changed-cpp": lint_changed_cpp}[sys.argv[1]]() else 1)
