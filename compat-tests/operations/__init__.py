"""Tests of the command line, the console, monitoring, upgrades and migration."""
