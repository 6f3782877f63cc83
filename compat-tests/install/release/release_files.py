"""The files that `./dev release` has made."""

import pathlib
import re

from harness.paths import ROOT
from harness.test_cache import step

RELEASE = ROOT / "build/release"


def released(pattern: str) -> pathlib.Path:
    found = list(RELEASE.glob(pattern))
    assert len(found) == 1, f"{RELEASE} has {len(found)} files {pattern}; run ./dev release"
    return found[0]


def block_of_the_manual(beginning: str) -> str:
    page = (ROOT / "docs/start/install.md").read_text(encoding="utf-8")
    return str(re.findall(f"```sh\n({re.escape(beginning)}.*?)\n```", page, re.DOTALL)[0])


def unpack(architecture: str, folder: pathlib.Path) -> pathlib.Path:
    """Returns the archive's bin/muir."""
    folder.mkdir(parents=True)
    step("tar", "-xzf", released(f"*-linux-{architecture}.tar.gz"), "--strip-components=1", "-C", folder)
    return folder / "bin/muir"
