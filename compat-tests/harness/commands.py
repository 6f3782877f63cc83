"""Runs the commands of the program under test, and kcat."""

import subprocess
from typing import Any

from harness.broker_process import muir_program

SECONDS_MAX = 400


def try_muir(*words: object, given: str = "", **options: Any) -> subprocess.CompletedProcess[str]:
    """`given` is the standard input.  `options` are those of subprocess.run, such as `env` and `cwd`."""
    return subprocess.run([muir_program(), *map(str, words)], input=given, capture_output=True, text=True, timeout=SECONDS_MAX,
                          check=False, **options)


def must_muir(*words: object, given: str = "", **options: Any) -> str:
    """Returns the output.  Fails if the command does."""
    done = try_muir(*words, given=given, **options)
    assert done.returncode == 0, f"muir {' '.join(map(str, words))}: status {done.returncode}\n{done.stdout}{done.stderr}"
    return done.stdout


def kcat(address: str, *words: str, text: str = "") -> str:
    """Returns the output.  Fails if kcat does."""
    done = subprocess.run(["kcat", "-q", "-b", address, *words], input=text, capture_output=True, encoding="utf-8", errors="replace",
                          timeout=SECONDS_MAX, check=False)
    assert done.returncode == 0, f"kcat {' '.join(words)}: status {done.returncode}\n{done.stderr[-2000:]}"
    return done.stdout
