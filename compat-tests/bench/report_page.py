"""Makes the table and the charts of the manual from the raw data of `./dev bench report`.  A point that failed is left out."""

import dataclasses
import pathlib
import statistics
from collections.abc import Iterator
from typing import Any

import charts
import ratios
from findings import Figure, Slices, column, hardware, kernel_share, number, ratio_of, replace_block
from harness.kafka_version import KAFKA_RELEASE

MUIR, KAFKA = "Muir", "Apache Kafka"
JAVA, LIBRDKAFKA = "Java", "librdkafka"
PARTITIONS = 48
MAIN_RATE, IDLE_RATE, REAL_RATE = 5000, 1000, 1000
P99_MS_MAX = 100
HIGHEST_POINT = "real load"
REAL_POINT = f"real load at {REAL_RATE:,} records a second"
CPU_RATIO_MAX, P99_RATIO_MAX, READ_RATIO_MAX = 0.2, 0.2, 0.6
PAGE, README = "docs/reference/performance.md", "README.md"
CHARTS = "performance"  # A folder beside the page.
COLOURS = {MUIR: "#2f86e0", KAFKA: "#d9730d"}

Stored = dict[str, Any]
Point = dict[str, Slices]  # By broker.


def rate_point(client: str, rate: int) -> str:
    return f"{rate:,} records a second, {client}"


def idle_point(partitions: int) -> str:
    return f"{IDLE_RATE:,} records a second beside {partitions:,} idle partitions, {JAVA}"


def read_point(client: str) -> str:
    return f"reads from the page cache, {client}"


@dataclasses.dataclass(frozen=True)
class Row:
    point: str
    what: str
    key: str  # In a slice.
    unit: str
    limit: float | None = None
    is_headline: bool = False
    is_fair: bool = True  # Otherwise it measures a cold or overloaded Kafka, and the manual leaves it out.


def rows(stored: Stored) -> Iterator[Row]:
    yield Row(REAL_POINT, "CPU time of a record", "unit_cpu", "µs", CPU_RATIO_MAX, is_headline=True)
    yield Row(REAL_POINT, "p99 end to end", "received_p99", "ms", is_fair=False)
    yield Row(HIGHEST_POINT, f"highest rate with a p99 below {P99_MS_MAX} ms", "rate", "records/s", is_fair=False)
    for client in JAVA, LIBRDKAFKA:
        point = rate_point(client, MAIN_RATE)
        yield Row(point, "CPU time of a record", "unit_cpu", "µs", CPU_RATIO_MAX, client == JAVA)
        yield Row(point, "instructions of a record", "unit_instructions", "million")
        yield Row(point, "p99 until acknowledged", "acknowledged_p99", "ms", P99_RATIO_MAX)
        yield Row(point, "p50 end to end", "received_p50", "ms")
        yield Row(point, "p99 end to end", "received_p99", "ms", P99_RATIO_MAX, client == JAVA)
    measured = [size for size in stored["options"]["partitions"] if idle_point(size) in stored["raw"]["points"]]
    for point in map(idle_point, sorted(measured)[-1:]):
        yield Row(point, "CPU time of a record", "unit_cpu", "µs", is_fair=False)
        yield Row(point, "p50 end to end", "received_p50", "ms", is_fair=False)
        yield Row(point, "p99 end to end", "received_p99", "ms", is_fair=False)
    for client in JAVA, LIBRDKAFKA:
        yield Row(read_point(client), "CPU time of a GB", "unit_cpu", "s", READ_RATIO_MAX)
        yield Row(read_point(client), "instructions of a GB", "unit_instructions", "million")


def measured_rows(stored: Stored) -> Iterator[tuple[Row, list[float], list[float]]]:
    """Yields each row with the values of Muir and of Kafka.  Without hardware counters the instructions are zero."""
    for row in rows(stored):
        point = stored["raw"]["points"].get(row.point)
        if point and all(column([*point[MUIR], *point[KAFKA]], row.key)):
            yield row, column(point[MUIR], row.key), column(point[KAFKA], row.key)


def figures(stored: Stored) -> list[Figure]:
    return [ratio_of(f"{row.point}: {row.what}, against Kafka", ours, theirs, row.unit, row.limit,
                     kernel_share(stored["raw"]["points"][row.point][MUIR]) if row.key == "unit_cpu" else "")
            for row, ours, theirs in measured_rows(stored)]


def summary(point: Point) -> str:
    """Returns a line of progress."""
    labels = {"unit_cpu": "CPU", "received_p50": "p50", "received_p99": "p99"}
    return "; ".join(f"{broker}: " + ", ".join(f"{label} {number(statistics.median(column(slices, key)))}"
                                               for key, label in labels.items() if key in slices[0])
                     for broker, slices in point.items())


def medians(row: Row, *values: list[float]) -> str:
    return " | ".join(f"{number(statistics.median(each))} {row.unit}" for each in values)


def table(stored: Stored) -> str:
    lines, previous = [f"| load | figure | {MUIR} | {KAFKA} {KAFKA_RELEASE} | ratio |", "|---|---|--:|--:|---|"], ""
    for row, ours, theirs in measured_rows(stored):
        if not row.is_fair:
            continue
        ratio = ratio_of("", ours, theirs, row.unit).measured
        lines.append(f"| {row.point if row.point != previous else ''} | {row.what} | {medians(row, ours, theirs)} | {ratio} |")
        previous = row.point
    return "\n".join(lines)


def headlines(stored: Stored) -> str:
    title = f"three nodes that share {stored['machine']['processors']} CPUs with the load"
    return "\n".join((f"| {title} | {MUIR} | {KAFKA} |", "|---|--:|--:|",
                      *(f"| {row.point.removesuffix(f', {JAVA}')}: {row.what} | {medians(row, ours, theirs)} |"
                        for row, ours, theirs in measured_rows(stored) if row.is_headline)))


def conditions(stored: Stored) -> str:
    options = stored["options"]
    slices = [one for name, point in stored["raw"]["points"].items() if name != HIGHEST_POINT for one in point[KAFKA]]
    compiler = sum(column(slices, "compiler")) / sum(column(slices, "elapsed"))
    counters = "" if slices[0]["instructions"] else " The machine has no counters for instructions."
    return (f"Measured on {hardware(stored['machine'])}.{counters}\n"
            f"Each point has {options['pairs']} pairs of slices of {options['seconds']:g} s. Apache Kafka had {options['warm_up']:g} s "
            f"of load before the first.\nDuring its slices its JIT compilers still took {compiler * 100:.0f} % of a CPU, "
            "which is not counted.")


def latency_lines(stored: Stored, places: dict[int, str]) -> list[charts.Line]:
    """`places` has the name of the point for each value on the x axis."""
    points = {x: stored["raw"]["points"][name] for x, name in sorted(places.items()) if name in stored["raw"]["points"]}
    return [charts.Line(f"{broker}, {percentile}", colour, percentile == "p99",
                        [(x, *ratios.median_interval(column(point[broker], f"received_{percentile}"))) for x, point in points.items()])
            for broker, colour in COLOURS.items() for percentile in ("p50", "p99") if points]


def draw_charts(stored: Stored, folder: pathlib.Path) -> Iterator[tuple[str, pathlib.Path]]:
    """Yields the title and the file of each chart that has points."""
    rates = {rate: rate_point(JAVA, rate) for rate in (*stored["options"]["rates"], MAIN_RATE)}
    if lines := latency_lines(stored, rates):
        title, file = "Latency by rate", folder / "latency-by-rate.svg"
        folder.mkdir(exist_ok=True)
        charts.draw(file, title, f"records a second into {PARTITIONS} partitions", "end to end, ms", lines)
        yield title, file


def write(stored: Stored, tree: pathlib.Path) -> list[pathlib.Path]:
    """Rewrites the pages below `tree`, and returns the files.  Without any point they stay as they are."""
    if not stored["raw"]["points"]:
        return []
    page, readme = tree / PAGE, tree / README
    drawn = dict(draw_charts(stored, page.parent / CHARTS))
    images = (f"![{title}]({CHARTS}/{file.name})" for title, file in drawn.items())
    replace_block(page, "report", "\n\n".join((table(stored), *images, conditions(stored))))
    replace_block(readme, "report", headlines(stored))
    return [page, readme, *drawn.values()]
