"""Connects Java clients with given security settings, all in one JVM."""

import pathlib
import subprocess

from harness.paths import HARNESS

CLIENT_SECONDS_MAX = 240


def write_properties(path, settings):
    def escaped(text):
        return text.replace("\\", "\\\\").replace("\n", "\\n")
    path.write_text("".join(f"{key}={escaped(str(value))}\n" for key, value in settings.items()))
    return path


def java_clients(folder, cases):
    """name -> client settings; what became of each: name -> `ok` or an exception."""
    folder = pathlib.Path(folder)
    folder.mkdir(parents=True, exist_ok=True)
    files = [write_properties(folder / name, settings) for name, settings in cases.items()]
    done = subprocess.run([str(HARNESS / "run-java"), "-J-Dlog.level=off", "muir.compat.SecureClients", *map(str, files)],
                          capture_output=True, text=True, timeout=CLIENT_SECONDS_MAX, check=False)
    outcomes = dict(line.split(" ", 1) for line in done.stdout.splitlines() if " " in line)
    if set(outcomes) != set(cases):
        raise RuntimeError(f"the clients ended with {done.returncode}\n{done.stdout}{done.stderr}")
    return outcomes
