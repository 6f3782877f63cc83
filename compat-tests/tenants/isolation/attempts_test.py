#!/usr/bin/env python3
"""Runs the attempts of one tenant against its neighbour that docs/internals/tenant-isolation.md lists."""

import sys

from admin_attempts import AdminAttempts
from group_attempts import GroupAttempts, TransactionAttempts
from identity_attempts import IdentityAttempts
from isolation_case import main
from topic_attempts import MetadataAttempts, RecordAttempts

if __name__ == "__main__":
    sys.exit(main(__doc__, [MetadataAttempts, RecordAttempts, GroupAttempts, TransactionAttempts, AdminAttempts,
                            IdentityAttempts]))
