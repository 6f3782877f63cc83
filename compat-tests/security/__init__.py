"""Tests of TLS, SASL and the limits that protect a broker."""
