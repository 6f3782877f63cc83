"""One constant names the release of Apache Kafka that this tree follows; docs/internals/contributing.md says how to change it."""

import re
from collections.abc import Iterator

from source_tree import SourceTree

CONSTANT_FILE = "server/process/start/version.h"
CONSTANT = re.compile(r'kKafkaVersion = "([^"]+)"')
# Maven and readers need the number itself.
COPIES = {"README.md", "compat-tests/harness/java/pom.xml", "compat-tests/clients/suites/smoke/pom.xml",
          "compat-tests/harness/tiered_jars/local/pom.xml",
          "compat-tests/clients/kafka_suites/server_jars/pom.xml", "docs/start/compatibility.md"}
FILES_OF_JARS = "jars.sha256"
CLIENTS = "compat-tests/clients/ecosystem/"  # Clients have versions of their own, which may happen to be the same.
WRITTEN = {".cc", ".h", ".py", ".sh", ".java", ".md", ".txt", ".xml", ".trace", ".schema", ".cmake", ".properties", ""}


def check(tree: SourceTree) -> Iterator[str]:
    constant = tree.root / CONSTANT_FILE
    found = CONSTANT.search(constant.read_text(encoding="utf-8")) if constant.exists() else None
    if found is None:
        return
    version = re.compile(rf"(?<![\d.]){re.escape(found[1])}(?![\d.]*\d)")
    for path in tree.files:
        name = str(path.relative_to(tree.root))
        if name == CONSTANT_FILE or name.startswith(CLIENTS) or path.name == FILES_OF_JARS or path.suffix not in WRITTEN:
            continue
        names_it = version.search(path.read_text(encoding="utf-8", errors="replace")) is not None
        if names_it and name not in COPIES:
            yield f"{name}: names Apache Kafka {found[1]}; leave the number out, or take it from {CONSTANT_FILE}"
        if not names_it and name in COPIES:
            yield f"{name}: does not name Apache Kafka {found[1]}, which {CONSTANT_FILE} does"
