"""Tests of nodes and clusters under faults, and the simulation."""
