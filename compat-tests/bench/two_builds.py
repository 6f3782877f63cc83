#!/usr/bin/env python3
"""./dev bench --against PROGRAM: the processor time of this build as a multiple of another build's (docs/internals/benchmarks.md).

Two runs of ./dev bench cannot show that, because the speed of a machine drifts.  Here both builds take turns in one run.
With --set, --directory or --congestion-control, which apply to this build only, PROGRAM may be the same build.
"""

import argparse
import contextlib
import functools
import os
import pathlib
import tempfile
from collections.abc import Callable, Iterator

import bench
import compaction
import compare
import ratios
import steady_machine
import tls
from rows import FILLING, ROWS, Row
from subjects import MUIR, BrokerSubject, Subject

Cost = Callable[[Subject], float]  # Measures one block.
COMPACTED_MB = 128


def use_network_of(build: Subject, options: argparse.Namespace) -> None:
    if options.congestion_control:
        steady_machine.set_congestion_control(options.congestion_control if build.name == "this" else "reno")


@contextlib.contextmanager
def both(make: Callable[[pathlib.Path], Subject], options: argparse.Namespace, directory: str) -> Iterator[list[Subject]]:
    """Starts this build and the other one.  Each is paused until it is measured."""
    with contextlib.ExitStack() as stack:
        builds = []
        for name, program, place, settings in (("this", MUIR, options.directory or directory, options.set),
                                               ("other", options.program.resolve(), directory, [])):
            folder = stack.enter_context(tempfile.TemporaryDirectory(dir=place))
            os.environ["MUIR"] = str(program)
            build = make(pathlib.Path(folder))
            build.name = name
            build.broker.settings.update(setting.split("=", 1) for setting in settings)
            use_network_of(build, options)
            build.start()
            stack.callback(build.stop)
            build.pause()
            builds.append(build)
        yield builds


def plain_broker(folder: pathlib.Path) -> Subject:
    return BrokerSubject("muir", folder)


def tls_broker(folder: pathlib.Path) -> Subject:
    return tls.subjects(folder)["muir"]


def compacting_broker(folder: pathlib.Path) -> Subject:
    return BrokerSubject("muir", folder, settings=compaction.SETTINGS)


@functools.cache
def filled_topic(build: Subject, partitions: int) -> str:
    topic = build.new_topic()
    build.resume()
    build.drive(*FILLING, "--topic", topic, "--create-topic", partitions)
    return topic


def load_cost(row: Row, seconds: float, build: Subject) -> float:
    topic = filled_topic(build, row.partitions) if row.fetches else build.new_topic()
    return compare.per_unit(row, compare.block(row, build, topic, seconds))


def handshake_cost(name: str, seconds: float, build: tls.TlsSubject) -> float:
    listener, resumed, _ = tls.HANDSHAKES[name]
    return build.shake_hands(listener, resumed, seconds)[0]


def compaction_cost(load: str, build: Subject) -> float:
    build.resume()
    speed = compaction.clean_once(build, build.new_topic(), compaction.LOADS[load], COMPACTED_MB)
    build.pause()
    return 1 / speed


def print_ratio(name: str, cost: Cost, builds: list[Subject], options: argparse.Namespace) -> None:
    costs: dict[str, list[float]] = {build.name: [] for build in builds}
    for turn in ratios.order(builds, options.pairs):
        for build in turn:
            use_network_of(build, options)
            costs[build.name].append(cost(build))
    median, low, high = ratios.median_interval(ratios.pairwise(costs["this"], costs["other"]))
    verdict = "WORSE" if low > 1 else "better" if high < 1 else ""
    bench.tell(f"{verdict:6} {median:.2f} [{low:.2f}, {high:.2f}] {name}")


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("program", type=pathlib.Path, help="the other build of muir")
    parser.add_argument("rows", nargs="*", help="only the rows whose names contain one of these words")
    parser.add_argument("--pairs", type=int, default=8)
    parser.add_argument("--seconds", type=float, default=1)
    parser.add_argument("--set", action="append", default=[], metavar="KEY=VALUE", help="a setting of this build")
    parser.add_argument("--directory", help="where this build has its data, for example on another file system")
    parser.add_argument("--congestion-control", metavar="NAME", help="that of this build; the other has reno")
    options = parser.parse_intermixed_args()
    if not options.program.is_file():
        parser.error(f"{options.program} is not a file")
    costs = {
        plain_broker: {row.name: functools.partial(load_cost, row, options.seconds) for row in ROWS},
        tls_broker: {row.name: functools.partial(load_cost, row, options.seconds) for row in tls.ROWS}
        | {name: functools.partial(handshake_cost, name, options.seconds) for name in tls.HANDSHAKES},
        compacting_broker: {f"compaction, {load}": functools.partial(compaction_cost, load) for load in compaction.LOADS},
    }
    with steady_machine.prepared(bench.QUICK["touched"]) as directory:
        bench.tell(f"processor time of {MUIR} as a multiple of that of {options.program}")
        for make, rows in costs.items():
            if names := [name for name in rows if not options.rows or any(word in name for word in options.rows)]:
                with both(make, options, directory) as builds:
                    for name in names:
                        print_ratio(name, rows[name], builds, options)


if __name__ == "__main__":
    main()
