"""The values of compression.type that the tests of directories write with."""

CODECS = ["none", "gzip", "snappy", "lz4", "zstd"]
