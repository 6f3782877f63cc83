#!/usr/bin/env python3
# test compat/links/host tier=deep seconds=900
"""One link keeps the standby of a small host."""

from operations.links.hosts import keep_tenants_apart, rehearse_and_fail_over

if __name__ == "__main__":
    rehearse_and_fail_over(6, 1)
    keep_tenants_apart()
