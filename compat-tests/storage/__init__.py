"""Tests of log directories, also of those that Apache Kafka and earlier releases wrote."""
