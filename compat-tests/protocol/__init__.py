"""Tests of requests and responses: golden bytes, traces, ACLs, quotas and bad input."""
