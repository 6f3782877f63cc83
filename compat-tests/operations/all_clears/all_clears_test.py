#!/usr/bin/env python3
# test compat/all-clears/nodes tier=deep seconds=900: {} Nodes
# test compat/all-clears/services tier=deep seconds=900: {} Services
"""No command, route or alert gives an all-clear in a bad situation, or an alarm in a healthy one.

operations/console/all_clears_browser_test.py adds the screens.
"""

import unittest

from operations.all_clears.situations import Nodes, Services  # noqa: F401

if __name__ == "__main__":
    unittest.main()
