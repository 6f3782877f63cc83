"""Tests of tenants: isolation, limits, life cycle and encryption at rest."""
