"""Tests with real clients and applications, and the test suites of other projects."""
