"""Lets the logs of nodes outlive a test's temporary folders.  The runner removes those of the tests that pass."""

import contextlib
import os
import pathlib
import tempfile


def keep_log(log: pathlib.Path) -> None:
    """Makes `log` a link to a file below $MUIR_TEST_LOGS, unless it exists."""
    if "MUIR_TEST_LOGS" not in os.environ or os.path.lexists(log):
        return
    folder = pathlib.Path(os.environ["MUIR_TEST_LOGS"], os.environ.get("MUIR_TEST_NAME", "").replace("/", "-"))
    with contextlib.suppress(OSError):  # The test may have hidden the folder, or be another user.
        folder.mkdir(parents=True, exist_ok=True)
        descriptor, kept = tempfile.mkstemp(".log", f"{log.parent.parent.name}-{log.parent.name}-", folder)
        os.close(descriptor)
        log.symlink_to(kept)
