"""The folders from which tests name the files of the tree."""

import pathlib

HARNESS = pathlib.Path(__file__).resolve().parent
COMPAT = HARNESS.parent
ROOT = COMPAT.parent
