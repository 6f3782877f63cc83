"""Reads Prometheus's text format, and asks the admin listener of a node."""

import re
import typing
import urllib.error
import urllib.request

SAMPLE = re.compile(r"([a-zA-Z_:][a-zA-Z0-9_:]*)(?:\{(.*)\})? (\S+)")
LABEL = re.compile(r'([a-zA-Z_][a-zA-Z0-9_]*)="((?:[^"\\]|\\.)*)"')
DIRECT = urllib.request.build_opener(urllib.request.ProxyHandler({}))


class Sample(typing.NamedTuple):
    name: str
    labels: dict[str, str]
    value: float


def unescape(text: str) -> str:
    return re.sub(r"\\(.)", lambda found: "\n" if found[1] == "n" else found[1], text)


class Metrics:
    """The result of one scrape."""

    def __init__(self, text: str) -> None:
        self.text = text
        self.types: dict[str, str] = {}
        self.samples: list[Sample] = []
        for line in text.split("\n"):
            if line.startswith("# TYPE "):
                name, kind = line.split()[2:]
                self.types[name] = kind
            elif line and not line.startswith("#"):
                found = SAMPLE.fullmatch(line)
                assert found, f"not a sample: {line!r}"
                labels = {key: unescape(value) for key, value in LABEL.findall(found[2] or "")}
                self.samples.append(Sample(found[1], labels, float(found[3])))

    def value(self, name: str, **labels: str) -> float | None:
        """Of the series with exactly these labels."""
        return next((one.value for one in self.samples if one.name == name and one.labels == labels), None)

    def total(self, name: str, **labels: str) -> float:
        """Of all series with at least these labels."""
        return sum(one.value for one in self.samples if one.name == name and labels.items() <= one.labels.items())

    def shapes(self) -> dict[str, tuple[str, set[str]]]:
        """For each name its type, and the label names of its series, each joined by commas."""
        shapes: dict[str, tuple[str, set[str]]] = {}
        for one in self.samples:
            shapes.setdefault(one.name, (self.types.get(one.name, ""), set()))[1].add(",".join(sorted(one.labels)) or "-")
        return shapes


def get(url: str, headers: dict[str, str] | None = None) -> tuple[int, str]:
    try:
        with DIRECT.open(urllib.request.Request(url, headers=headers or {}), timeout=60) as response:
            return response.status, response.read().decode()
    except urllib.error.HTTPError as refusal:
        return refusal.code, refusal.read().decode()


def scrape(port: int) -> Metrics:
    status, text = get(f"http://127.0.0.1:{port}/metrics")
    assert status == 200, (status, text)
    return Metrics(text)
