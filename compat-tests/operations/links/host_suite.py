#!/usr/bin/env python3
"""The drills, the failover and the way back of host_test.py, with 200 tenants on three nodes."""

from operations.links.hosts import rehearse_and_fail_over

if __name__ == "__main__":
    rehearse_and_fail_over(200, 3)
