#!/usr/bin/env python3
# test compat/cli tier=deep seconds=1200 cpus=1
"""The commands of `muir` that manage a cluster, their completion and their manual pages."""

import difflib
import json
import pathlib
import re
import shlex
import tempfile
import unittest

from harness.broker_process import Broker, muir_program
from harness.cluster.cluster import Cluster
from harness.commands import try_muir
from harness.freezing import freeze
from operations.cli.scenario import Scenario
from operations.cli.session import INVALID_ARGUMENT, UNHEALTHY, UNREACHABLE, Session, on_terminal


class InFolder(unittest.TestCase):
    def setUp(self) -> None:
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(prefix="cli-")))


class Commands(InFolder):
    def test_muir_and_kafka_give_the_same_output(self) -> None:
        scenarios = [Scenario(self.folder, kind) for kind in ("muir", "kafka")]
        for scenario in scenarios:
            scenario.broker.launch()
            self.addCleanup(scenario.broker.kill)
        of_muir, of_kafka = (scenario.play() for scenario in scenarios)
        differences = "\n".join(difflib.unified_diff(of_kafka, of_muir, "kafka", "muir", lineterm=""))
        self.assertFalse(bool(differences), differences)

    def test_a_stopped_broker_of_three_is_reported(self) -> None:
        with Cluster(self.folder, {"offsets.topic.num.partitions": "3"}) as cluster:
            session = Session(cluster.bootstrap)
            session.shows("cluster health", {"is_healthy": True, "broker_count": 3})
            session.does("topic create single -p 3 -r 1", "Created")
            session.does("topic create triple -p 1 -r 3", "Created")
            for node in cluster.nodes:
                session.does(f"config describe --broker {node.node_id} --all", f"node.id STATIC_BROKER_CONFIG {node.node_id}")
            session.shows("topic describe single", {"partitions": [{"end_offset": 0, "size_bytes": 0}] * 3, "warnings": []})
            session.shows("cluster log-dirs", {"log_dirs": [{"broker_id": node.node_id} for node in cluster.nodes]})
            cluster.node(1).stop()  # It is the first bootstrap server.
            wanted = {"is_healthy": False, "missing_brokers": [1], "offline_partitions": [{"topic": "single", "replicas": [1]}]}
            health = session.shows("cluster health", wanted, "Missing brokers: 1", UNHEALTHY)
            self.assertIn(("triple", [2, 3]), [(one["topic"], one["isr"]) for one in health["under_replicated_partitions"]])
            described = session.shows("topic describe single", {"size_bytes": None})
            self.assertCountEqual([one["end_offset"] for one in described["partitions"]], [0, 0, None])
            self.assertIn("LEADER_NOT_AVAILABLE", described["warnings"][0])
            self.assertIn("\x1b[31mno\x1b[0m", on_terminal([muir_program(), "cluster", "health", "-b", cluster.bootstrap])[1])
            Session(cluster.node(1).address).fails("topic list", cluster.node(1).address, UNREACHABLE)

    def test_wait_ends_when_replicas_and_controllers_are_back(self) -> None:
        roles = ["controller", "broker,controller", "broker,controller", "broker"]
        with Cluster(self.folder, kinds=[None] * len(roles), roles=roles) as cluster:
            session = Session(cluster.bootstrap)
            session.shows("cluster health", {"broker_count": 3})
            session.does("topic create triple -p 3 -r 3", "Created")
            for node, obstacle in ((cluster.node(1), "controllers that have not caught up: 1"),
                                   (cluster.node(4), "partitions with replicas that are not in sync: 3, on the brokers 4")):
                session.does("cluster wait", "All replicas and controllers are in sync.")
                node.stop()
                session.shows("cluster wait --max-seconds 1", {"is_healthy": False, "obstacle": obstacle}, obstacle, UNHEALTHY)
                node.launch()
            session.does("cluster wait --elect-leaders", "in sync")
            partitions = json.loads(session.run("topic describe triple -o json").stdout)["partitions"]
            self.assertEqual([one["leader"] for one in partitions], [one["replicas"][0] for one in partitions])
            session.fails("cluster wait --max-seconds 0", "at least 1", INVALID_ARGUMENT)
        session.fails("cluster wait --max-seconds 1", "Waiting:", UNREACHABLE)

    def test_a_terminal_gets_colors_prompts_and_progress(self) -> None:
        with Broker(self.folder, "muir") as broker:
            listing = [muir_program(), "topic", "list", "-b", broker.address]
            self.assertIn("\x1b[1mTOPIC\x1b[0m", on_terminal(listing)[1])
            self.assertIn("TOPIC  PARTITIONS", on_terminal(listing, NO_COLOR="1")[1])
            setting = [muir_program(), "user", "set", "alice", "-b", broker.address]
            for repeated, wanted, printed in ("other", INVALID_ARGUMENT, "differ"), ("secret", 0, "Set the password"):
                code, shown = on_terminal(setting, [("Password: ", "secret\n"), ("again: ", f"{repeated}\n")])
                self.assertEqual(code, wanted, shown)
                self.assertIn(printed, shown)
                self.assertNotIn("secret", shown)
            freeze(broker.process.pid)
            resume = f'"$@" & read -r; kill -CONT {broker.process.pid}; wait $!'
            code, shown = on_terminal(["bash", "-c", resume, "bash", *listing], [(f"Connecting to {broker.address} (", "\n")])
            self.assertEqual(code, 0, shown)
            self.assertIn("\r\x1b[K\x1b[1mTOPIC", shown)

    def test_wrong_options_are_refused_before_a_connection(self) -> None:
        for command, error in (("acl remove --yes", "At least 1 option"), ("acl remove --principal '' --yes", "must not be empty"),
                               ("config set a=b", "Exactly 1 option"), ("config set --broker '' a=b", "must not be empty"),
                               ("config --protected describe --topic t", "excludes"), ("user set alice secret", "not expected"),
                               ("group reset-offsets g --all-topics --to-latest --dry-run --execute", "at most 1"),
                               ("topic list --timeout-ms 0", "at least 1"), ("topic list --output xml", "not one of")):
            with self.subTest(command):
                done = Session("no-port").run(command)
                self.assertNotEqual(done.returncode, 0)
                self.assertIn(error, done.stderr)
        self.assertIn("Exactly 1 option from [--protected,--env-config,--tiered]", try_muir("config").stderr)


class Help(InFolder):
    def test_bash_completes_what_is_typed(self) -> None:
        (self.folder / "client.properties").touch()
        (self.folder / "completion").write_text(try_muir("completion", "bash").stdout)
        start = f"cd {shlex.quote(str(self.folder))}; source completion; PS1='ready> '; muir() {{ echo \"[$*]\"; }}\n"
        (self.folder / "bashrc").write_text(start)
        lines = {"top\tdesc\torders --outp\tj\t": "topic describe orders --output json",
                 "group reset\tlist --to-e\t--output=t\t": "group reset-offsets list --to-earliest --output=table",
                 "acl li\t-b host:1 --command-c\tcli\t": "acl list -b host:1 --command-config client.properties",
                 "config --prot\t": "config --protected", "completion z\t": "completion zsh"}
        typed = "".join(f"muir {line}\n" for line in lines) + "exit\n"
        bash = ["bash", "--noprofile", "--rcfile", str(self.folder / "bashrc"), "-i"]
        _, shown = on_terminal(bash, [("ready> ", typed)], HOME=str(self.folder), TERM="dumb")
        self.assertEqual(re.findall(r"\[(.*)\]", shown), list(lines.values()), shown)

    def test_each_command_has_a_manual_page_and_completions_with_all_its_options(self) -> None:
        self.assertEqual(try_muir("manual", str(self.folder)).returncode, 0)
        scripts = [try_muir("completion", shell).stdout for shell in ("bash", "zsh")]
        commands: list[list[str]] = [[]]
        for words in commands:
            usage, _, verbs = try_muir(*words, "--help").stdout.partition("\nSubcommands:\n")
            commands += [[*words, verb] for verb in re.findall(r"^  ([a-z][a-z-]+) ", verbs, re.MULTILINE)]
            page = (self.folder / ("-".join(["muir", *words]) + ".1")).read_text().replace("\\-", "-")
            for option in re.findall(r"^ +(?:-\w,)?(--[a-z-]+)", usage, re.MULTILINE):
                for text in page, *scripts:
                    self.assertTrue(option in text, f"{option} of {words}")
        self.assertIn(["group", "reset-offsets"], commands)
        self.assertEqual(len(list(self.folder.iterdir())), len(commands))


if __name__ == "__main__":
    unittest.main()
