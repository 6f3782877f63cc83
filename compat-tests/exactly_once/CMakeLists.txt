# Applications that rely on exactly-once delivery.
