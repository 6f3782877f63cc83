#!/usr/bin/env python3
# test compat/isolation/attempts/broker tier=first seconds=600: {} broker
# test compat/isolation/attempts/proxy tier=deep seconds=600: {} proxy
"""Runs the attempts of one tenant against its neighbour: docs/internals/tenant-isolation.md."""

import sys

from tenants.isolation.admin_attempts import AdminAttempts
from tenants.isolation.group_attempts import GroupAttempts, TransactionAttempts
from tenants.isolation.identity_attempts import IdentityAttempts
from tenants.isolation.isolation_case import main
from tenants.isolation.topic_attempts import MetadataAttempts, RecordAttempts

if __name__ == "__main__":
    sys.exit(main(__doc__, [MetadataAttempts, RecordAttempts, GroupAttempts, TransactionAttempts, AdminAttempts,
                            IdentityAttempts]))
