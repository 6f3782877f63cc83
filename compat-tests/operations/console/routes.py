"""The method and the path of each route of /api/v1, from the tables in the sources."""

import re

from harness.paths import ROOT

ROW = re.compile(r'\{"(GET|POST|PUT|PATCH|DELETE)", "([^"]+)",([^}]*)\}')
ROWS = [row for file in sorted((ROOT / "server/admin/console").glob("*_routes.cc")) for row in ROW.findall(file.read_text())]
ROUTES = [(method, path) for method, path, _ in ROWS]
CHANGES = [(method, path) for method, path, rest in ROWS if method != "GET" and "kOnlyReads" not in rest]
