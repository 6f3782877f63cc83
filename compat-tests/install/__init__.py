"""Tests of the package, the container image, Kubernetes and arm64."""
