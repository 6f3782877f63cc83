#!/bin/bash
exec grep -q 'Kafka Server started' /tmp/kafka.log
