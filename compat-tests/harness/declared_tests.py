"""declared_tests.py BUILD: prints the tests that the files of compat-tests declare, as commands for ctest.

A declaration is a comment at the top of the test's file.  Its further lines are indented.

    # test NAME tier=first|deep|rare seconds=LIMIT [cpus=1|2|all][: [VARIABLE=VALUE ...] COMMAND]

Most tests wait more than they compute, so two share a processor unless `cpus` says otherwise.  The command is the file
itself, or else words in which {} is the file, {broker} and {java} are the programs of the harness, and {root} and {build}
are folders.  A test whose name begins with compat/ may start build/muir.  Exit status 77 skips it.
"""

import pathlib
import re
import shlex
import sys
from collections.abc import Iterator

HARNESS = pathlib.Path(__file__).resolve().parent
TESTS, ROOT = HARNESS.parent, HARNESS.parent.parent
BEGINNING = re.compile(r"^(?:#|//) test (\S+ \w+=.*(?:\n(?:#|//)   .*)*)", re.MULTILINE)
DECLARATION = re.compile(r"(\S+) tier=(first|deep|rare) seconds=([1-9]\d*)(?: cpus=(1|2|all))?(?:: (.+))?")
TOP_BYTES = 4096
PYTHON = "/usr/bin/python3" if pathlib.Path("/usr/bin/python3").exists() else sys.executable  # As environment.sh chooses.


def declarations(folder: pathlib.Path = TESTS) -> Iterator[tuple[pathlib.Path, str]]:
    for path in sorted(folder.rglob("*")):
        if path.suffix in ("", ".py", ".cc", ".java") and not path.name.endswith(("~", "#")) and path.is_file():
            with open(path, encoding="utf-8-sig", errors="replace") as file:
                yield from ((path, re.sub(r"\n\S+ +", " ", text).strip()) for text in BEGINNING.findall(file.read(TOP_BYTES)))


def for_ctest(path: pathlib.Path, declaration: str, build: str) -> str:
    if not (parts := DECLARATION.fullmatch(declaration)) or re.search(r"\{(?!(|broker|java|root|build)\})", declaration):
        raise SystemExit(f"{path}: cannot read `test {declaration}`.  {pathlib.Path(__file__).name} describes the form.")
    name, tier, seconds, cpus, command = parts.groups()
    itself = [PYTHON, str(path)] if path.suffix == ".py" else [str(path)]
    places = {"broker": HARNESS / "broker", "java": HARNESS / "run-java", "root": ROOT, "build": build}
    try:
        given = shlex.split(command or "{}")
    except ValueError as error:
        raise SystemExit(f"{path}: cannot read the command of the test {name}: {error}") from None
    words = [part for word in given for part in (itself if word == "{}" else [word.format(**places)])]
    environment = [f"PYTHONPATH={TESTS}:{ROOT}/wire/generator", "MUIR_PROFILE=none", f"MUIR_TEST_NAME={name}",
                   *re.findall(r"^[A-Z].*", (HARNESS / "no-cloud.env").read_text(encoding="utf-8"), re.MULTILINE)]
    slots = 2 * int(cpus) if cpus in ("1", "2") else 1
    properties = {"LABELS": f"{tier};compat" if name.startswith("compat/") else tier, "TIMEOUT": seconds, "PROCESSORS": slots,
                  "RUN_SERIAL": cpus == "all", "COST": int(seconds) * slots, "SKIP_RETURN_CODE": 77, "ENVIRONMENT": ";".join(environment)}
    return (f"add_test({name} env {' '.join(f'[==[{word}]==]' for word in words)})\n"
            f"set_tests_properties({name} PROPERTIES {' '.join(f'{key} [==[{value}]==]' for key, value in properties.items())})")


def all_for_ctest(build: str, folder: pathlib.Path = TESTS) -> Iterator[str]:
    files: dict[str, pathlib.Path] = {}
    for path, declaration in declarations(folder):
        if (name := declaration.split()[0]) in files:
            raise SystemExit(f"{path}: the test {name} is already declared in {files[name]}")
        files[name] = path
        yield for_ctest(path, declaration, build)


if __name__ == "__main__":
    print("\n".join(all_for_ctest(sys.argv[1])))
