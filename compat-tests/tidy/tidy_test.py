#!/usr/bin/env python3
# test tidy/self tier=first seconds=180
"""Tidy itself: each rule is shown a tree that breaks it, and must say so; a good tree must pass."""

import pathlib
import tempfile
import unittest

import tidy

CMAKE = """
muir_library(wire CORE PARTS base codec)
muir_library(storage USES wire
             PARTS log)
muir_library(server/errors)
muir_library(server/net USES wire)
muir_library(server/handlers USES wire)
"""
PROCESS = {"CMakeLists.txt": CMAKE + "muir_library(server/process PARTS start)\n"}
GOOD = {
    "CMakeLists.txt": CMAKE,
    "wire/base/result.h": "#include <string>\n",
    "wire/codec/reader.h": '#include "wire/base/result.h"\n',
    "storage/log/log.cc": '#include "wire/base/result.h"\n#include "wire/codec/reader.h"\nint size() { return 1; }\n',
    "server/net/listener.cc": '#include <boost/asio/ip/tcp.hpp>\n\n#include "wire/base/result.h"\n',
    "server/handlers/produce.cc": '#include "wire/codec/reader.h"\nauto a() { return wire::ErrorCode::NONE; }\n',
    "server/handlers/produce_test.cc": '#include "wire/base/result.h"\n',
    "server/errors/to_wire.cc": "auto to_wire(Errc e) { switch (e) { case Errc::full: return ErrorCode::NONE; } }\n",
}


class Tidy(unittest.TestCase):
    def complaints(self, changes, api_names=()):
        with tempfile.TemporaryDirectory() as folder:
            for name, text in {**GOOD, **changes}.items():
                path = pathlib.Path(folder, name)
                path.parent.mkdir(parents=True, exist_ok=True)
                path.write_text(text, encoding="utf-8")
            return list(tidy.complaints(folder, api_names))

    def assert_flags(self, changes, *words, api_names=()):
        found = self.complaints(changes, api_names)
        self.assertEqual(len(found), 1, found)
        for word in words:
            self.assertIn(word, found[0])

    def test_passes_a_good_tree(self):
        self.assertEqual(self.complaints({}, ["Produce"]), [])

    def test_flags_an_include_that_the_graph_does_not_allow(self):
        self.assert_flags({"wire/base/a.cc": '#include "wire/codec/reader.h"\n'}, "wire/base/a.cc", "wire/codec")

    def test_flags_an_include_in_a_test(self):
        self.assert_flags({"wire/base/a_test.cc": '#include "storage/log/log.h"\n'}, "wire/base/a_test.cc")

    def test_passes_a_test_that_includes_a_higher_part_of_its_library(self):
        self.assertEqual(self.complaints({"wire/base/a_test.cc": '#include "wire/codec/reader.h"\n'}), [])

    def test_flags_a_dependency_that_nothing_uses(self):
        self.assert_flags({"CMakeLists.txt": CMAKE + "muir_library(auth USES wire)\n", "auth/a.h": ""}, "auth", "includes")

    def test_flags_a_folder_that_the_architecture_lacks(self):
        rows = "".join(f"| `{name}` | |\n" for name in ("wire/base", "wire/codec", "storage/log", "server/errors", "server/net"))
        self.assert_flags({"docs/internals/architecture.md": rows}, "architecture.md", "server/handlers")

    def test_flags_a_test_script_that_nothing_runs(self):
        self.assert_flags({"compat-tests/faults/a_test.py": ""}, "a_test.py", "declare")
        self.assertEqual(self.complaints({"compat-tests/faults/a_test.py": "", "compat-tests/faults/run.sh": "a_test.py"}), [])

    def test_flags_a_page_that_names_a_missing_file(self):
        page = {"docs/internals/life-of-a-request.md": "`wire/base/result.h`, then `wire/base/gone.h`\n"}
        self.assert_flags(page, "wire/base/gone.h")

    def test_passes_links_that_lead_somewhere(self):
        self.assertEqual(self.complaints({
            "README.md": "[a](docs/a.md#muir-bench-and-kip-848), [b](docs/a.md#limits-1), [c](docs), [d](https://example.com/x.md)\n",
            "docs/a.md": "# `muir bench`, and [KIP-848](../README.md)\n## Limits\n## Limits\n[up](#limits), `[no](link.md)`\n"
                         "```\n[no](link.md)\n```\n",
            "wire/base/a.cc": "// See docs/a.md#limits, v1:docs/old.md and https://example.com/docs/other.md.\n"}), [])

    def test_flags_a_link_to_a_missing_file(self):
        for link in ("[a](b.md)", "![a](b.md)", "[a\nb](b.md#c)", "[a]: b.md", '<img src="b.md">'):
            self.assert_flags({"docs/a.md": f"{link}\n", "b.md": ""}, "docs/a.md", "b.md", "does not exist")

    def test_flags_a_link_that_leaves_the_tree(self):
        self.assert_flags({"README.md": "[a](..)\n"}, "README.md", "does not exist")

    def test_flags_a_link_to_a_missing_heading(self):
        page = {"docs/a.md": "# Limits\n```sh\n# Comment\n```\n"}
        for link in ("docs/a.md#limit", "docs/a.md#limits-1", "docs/a.md#comment", "#limits"):
            self.assert_flags({**page, "README.md": f"[a]({link})\n"}, "README.md", link, "heading")

    def test_flags_a_source_that_names_a_missing_page(self):
        for name in ("wire/base/a.cc", "wire/base/CMakeLists.txt", "dev", "README.md"):
            self.assert_flags({name: "// See `docs/start/a.md`.\n"}, name, "docs/start/a.md")
        self.assert_flags({"docs/a.md": "# A\n", "wire/base/a.cc": "// See docs/a.md#b.\n"}, "docs/a.md#b", "heading")

    def test_flags_a_source_that_names_a_missing_page_beside_the_code(self) -> None:
        self.assert_flags({"wire/base/a.cc": "// Format: storage/log/a.md.\n"}, "wire/base/a.cc", "storage/log/a.md")

    def test_flags_a_page_or_a_decision_that_cannot_be_found(self) -> None:
        index, page, section = "docs/internals/README.md", "[a](../../wire/a.md)\n", "[b](../../wire/a.md#adr-001-b)\n"
        good = {index: page + section, "wire/a.md": "## ADR 001: B\n", "wire/base/a.cc": "// See ADR 001.\n"}
        self.assertEqual(self.complaints(good), [])
        self.assert_flags({**good, index: section}, index, "wire/a.md")
        self.assert_flags({**good, index: page}, index, "ADR 001")
        self.assert_flags({**good, "wire/base/a.cc": "// See ADRs 001 and 002.\n"}, "wire/base/a.cc", "ADR 002")
        self.assert_flags({**good, index: page + section + "[c](../../wire/a.md#adr-001-c)\n",
                           "wire/a.md": "## ADR 001: B\n## ADR 001: C\n"}, "ADR 001", "also in")

    def test_flags_an_include_not_spelled_from_the_root(self):
        self.assert_flags({"wire/base/a.cc": '#include "result.h"\n'}, "result.h", "root")

    def test_flags_a_folder_without_a_line(self):
        self.assert_flags({"wire/other/a.cc": "int a;\n"}, "wire/other/a.cc", "not in the table")

    def test_flags_a_dependency_that_is_not_declared(self):
        self.assert_flags({"CMakeLists.txt": CMAKE + "muir_library(server/cli USES server/b)\n"}, "not declared")

    def test_flags_a_dependency_on_the_same_or_a_higher_floor(self):
        for name, used in ("server/coordinator", "server/net"), ("server/config", "server/net"), ("auth", "storage"):
            self.assert_flags({"CMakeLists.txt": CMAKE + f"muir_library({name} USES {used})\n"}, name, f"{used} on floor")

    def test_flags_a_circle_of_libraries(self):
        self.assert_flags({"CMakeLists.txt": CMAKE.replace("CORE", "USES storage")}, "wire on floor 0")

    def test_flags_a_folder_without_a_floor(self):
        self.assert_flags({"CMakeLists.txt": CMAKE + "muir_library(server/other)\n"}, "server/other", "no floor")

    def test_flags_a_local_name_that_two_sources_of_a_library_define(self):
        for one, other in (("constexpr int kMax = 1;", "constexpr int kMax = 2;"), ("void f(int) {}", "void f(long) {}"),
                           ("using Id = int;", "using Id = long;"), ("struct Walk {};", "class Walk {};")):
            self.assert_flags({"wire/base/a.cc": f"namespace {{\n{one}\n}}\n", "wire/codec/b.cc": f"namespace {{\n{other}\n}}\n"},
                              "wire/base/a.cc", "wire/codec/b.cc")

    def test_flags_a_type_that_two_headers_define(self):
        self.assert_flags({"wire/base/a.h": "namespace n {\nclass Log {};\n}\n", "wire/codec/b.h": "namespace n {\nstruct Log {};\n}\n"},
                          "wire/base/a.h", "wire/codec/b.h")

    def test_passes_equal_local_names_that_never_meet(self):
        local = "namespace {\nusing Id = int;\nconstexpr int kMax = 1;\n}\n"
        self.assertEqual(self.complaints({"wire/base/a.cc": local, "wire/base/a_test.cc": local, "storage/log/a.cc": local,
                                          "wire/base/b.cc": f"namespace b {{\n{local}}}\n",
                                          "wire/base/c.cc": "namespace {\nusing Id = int;\n}\n"}), [])

    def test_flags_asio_in_a_header(self):
        self.assert_flags({"server/net/a.h": "#include <boost/asio.hpp>\n"}, "server/net/a.h", "Asio")

    def test_flags_asio_in_a_handler(self):
        self.assert_flags({"server/handlers/a.cc": "#include <boost/asio/post.hpp>\n"}, "server/handlers/a.cc")

    def test_flags_a_long_file(self):
        for name in ("wire/base/a.h", "compat-tests/harness/a.py", "compat-tests/A.java", "dev.sh"):
            self.assert_flags({name: "\n" * 601}, name, "601")

    def test_flags_a_long_script_without_a_suffix(self):
        self.assert_flags({"dev": "#!/usr/bin/env bash\n" + "\n" * 600}, "dev", "601")

    def test_flags_a_long_function_in_each_language(self):
        body = "x();\n" * 70
        self.assert_flags({"wire/base/a.cc": "void f() {\n" + body + "}\n"}, "a.cc:1", "72")
        self.assert_flags({"wire/base/a_test.cc": "TEST(A, B) {\n" + body + "}\n"}, "a_test.cc:1", "72")
        self.assert_flags({"wire/base/a.h": "struct A {\nint f() {\n" + body + "}\n};\n"}, "a.h:2", "72")
        self.assert_flags({"A.java": "class A {\nvoid f() {\n" + body + "}\n}\n"}, "A.java:2", "72")
        self.assert_flags({"a.py": "def f():\n" + "    x()\n" * 70}, "a.py:1", "71")
        self.assert_flags({"a.sh": "f() {\n" + "  x\n" * 70 + "}\n"}, "a.sh:1", "72")

    def test_accepts_a_function_of_the_longest_length(self):
        self.assertEqual(self.complaints({"wire/base/a.cc": "void f() {\n" + "x();\n" * 68 + "}\n"}), [])

    def test_flags_names_without_an_idea(self):
        for name in ("wire/base/utils.h", "wire/base/string_utils.h", "wire/base/common.h", "a/helpers/b.py",
                     "StringUtils.java"):
            self.assert_flags({name: ""}, name, "idea")

    def test_flags_names_with_two_ideas(self):
        self.assert_flags({"wire/base/fetch_and_produce.h": ""}, "two ideas")
        self.assertEqual(self.complaints({"wire/base/command.h": "", "wire/base/random.h": "", "docs/a-and-b.md": ""}), [])

    def test_flags_a_second_place_that_maps_errors(self):
        line = "auto f(E e) { if (e == Errc::full) return ErrorCode::NONE; }\n"
        self.assert_flags({"server/handlers/a.cc": line}, "server/handlers/a.cc", "to_wire")

    def test_flags_that_nothing_maps_errors(self):
        self.assert_flags({"server/errors/to_wire.cc": ""}, "to_wire")

    def test_flags_a_second_place_that_names_the_release_of_kafka(self):
        constant = {**PROCESS, "server/process/start/version.h": 'auto kKafkaVersion = "9.8.7";\n', "README.md": "Apache Kafka 9.8.7's\n"}
        self.assertEqual(self.complaints({**constant, "docs/a.md": "9.8.70, 19.8.7 and 9.8.7.1\n"}), [])
        self.assert_flags({**constant, "docs/a.md": "As Kafka 9.8.7.\n"}, "docs/a.md", "9.8.7")

    def test_flags_a_place_that_names_an_older_release_of_kafka(self):
        constant = {**PROCESS, "server/process/start/version.h": 'auto kKafkaVersion = "9.8.8";\n'}
        self.assert_flags({**constant, "README.md": "Apache Kafka 9.8.7's\n"}, "README.md", "9.8.8")

    def test_flags_an_api_without_a_handler_file(self):
        self.assert_flags({}, "describe_cluster.cc", api_names=["Produce", "DescribeCluster"])

    def test_accepts_imports_of_the_own_subject_and_the_harness(self):
        scripts = {"compat-tests/harness/polling.py": "import time\ndef eventually(): pass\n",
                   "compat-tests/faults/node/load.py": "from harness.polling import eventually\n",
                   "compat-tests/faults/cluster/a.py": "from faults.node import load\n",
                   "compat-tests/bench/proxy.py": "", "compat-tests/bench/bench.py": "import proxy\n"}
        self.assertEqual(self.complaints(scripts), [])

    def test_flags_an_import_from_another_subject(self):
        for line in ("from storage.disk import a\n", "import storage.disk.a\n", "def f():\n    from storage import disk\n"):
            self.assert_flags({"compat-tests/faults/a.py": line}, "faults/a.py", "from storage")
        self.assert_flags({"compat-tests/harness/a.py": "from faults import b\n"}, "harness/a.py", "from faults")

    def test_flags_an_import_from_a_test_script(self):
        for line in ("from faults.b_test import c, d\n", "from faults import b_test\n"):
            self.assert_flags({"compat-tests/faults/a.py": line, "compat-tests/faults/b_test.py": ""}, "faults/a.py", "b_test.py")

    def test_flags_a_module_not_spelled_from_compat_tests(self):
        for line in ("import b\n", "from . import b\n", "from .b import c\n"):
            self.assert_flags({"compat-tests/faults/a.py": line, "compat-tests/faults/b.py": ""}, "faults/a.py", "spell")

    def test_flags_a_changed_module_path(self):
        for line in ("sys.path.insert(0, 'a')\n", "sys.path[:0] = ['a']\n", "sys.path += ['a']\n"):
            self.assert_flags({"compat-tests/faults/a.py": line}, "faults/a.py", "PYTHONPATH")
        self.assert_flags({"compat-tests/faults/a.py": "import os  # noqa: " + "E402\n"}, "faults/a.py", "top")

    def test_flags_a_script_outside_the_subjects(self):
        self.assert_flags({"compat-tests/other/a.py": ""}, "other/a.py", "none of the folders")

    def test_flags_a_file_that_hides_a_module(self):
        for name in ("faults/cluster/faults.py", "faults/harness.py", "security/secrets.py"):
            self.assert_flags({f"compat-tests/{name}": ""}, name, "hides")

    def test_flags_a_second_function_that_waits_for_a_condition(self):
        self.assert_flags({"compat-tests/faults/a.py": "def wait_until(): pass\n"}, "faults/a.py", "eventually")

    def test_flags_a_request_that_is_packed_by_hand(self):
        self.assert_flags({"compat-tests/faults/a.py": "from harness.raw_connection import request_header\n"}, "a.py", "schema_client")

    def test_flags_a_loop_that_sleeps_until_a_deadline(self):
        loop = "while not ready():\n    assert time.monotonic() < deadline\n    time.sleep(1)\n"
        self.assert_flags({"compat-tests/faults/a.py": loop}, "faults/a.py", "line 1", "eventually")


if __name__ == "__main__":
    unittest.main()
