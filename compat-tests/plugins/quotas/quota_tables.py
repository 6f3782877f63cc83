"""What Apache Kafka with Strimzi's quota callback does.  Keys are without `client.quota.callback.static.`."""

import typing

BYTES = "storage.per.volume.limit.min.available.bytes"
RATIO = "storage.per.volume.limit.min.available.ratio"
INTERVAL = "storage.check-interval"
EXCLUDED = "excluded.principal.name.list"
FALLBACK = "throttle.factor.fallback"
VALIDITY = "throttle.factor.validity.duration"
BOOTSTRAP = "kafka.admin.bootstrap.servers"

PASSES, THROTTLED = "passes", "throttled"


class Request(typing.NamedTuple):
    user: str
    api: str
    kilobytes: int
    verdict: str
    client_id: str = "client"


# Each of the two rates allows 100 kB in its window.  Only admin, "CN=cruise,O=x" and ANONYMOUS are excluded.  The
# cluster's metadata has tiny quotas for alice and admin, and huge ones for bob.
RATES = [
    Request("alice", "Produce", 20, PASSES),
    Request("admin", "Produce", 200, PASSES),
    Request("bob", "Produce", 20, PASSES),
    Request("CN=cruise,O=x", "Produce", 200, PASSES),
    Request("carol", "Produce", 20, PASSES, "other"),
    Request("ANONYMOUS", "Produce", 200, PASSES),
    Request("alice", "Produce", 20, PASSES, ""),
    Request("bob", "Produce", 60, THROTTLED),
    Request("alice", "Produce", 1, THROTTLED),
    Request("carol", "Produce", 1, THROTTLED, "new"),
    Request("carol", "Produce", 1, THROTTLED, ""),
    Request("carol", "Produce", 1, THROTTLED, "admin"),
    Request("Admin", "Produce", 1, THROTTLED),
    Request("admin", "Produce", 1, PASSES),
    Request("CN=cruise,O=x", "Produce", 1, PASSES),
    Request("alice", "Metadata", 0, PASSES),
    Request("alice", "CreateTopics", 0, PASSES),
    Request("alice", "CreateTopics", 0, PASSES),
    Request("alice", "Fetch", 20, PASSES),
    Request("admin", "Fetch", 200, PASSES),
    Request("bob", "Fetch", 60, PASSES, "other"),
    Request("carol", "Fetch", 60, THROTTLED),
    Request("bob", "Fetch", 60, THROTTLED),
    Request("Admin", "Fetch", 200, THROTTLED),
    Request("alice", "Fetch", 1, PASSES),  # A throttled response is empty, and does not count.
    Request("admin", "Fetch", 200, PASSES),
    Request("CN=cruise,O=x", "Fetch", 200, PASSES),
    Request("ANONYMOUS", "Fetch", 200, PASSES),
]


def guarded(verdict: str) -> list[Request]:
    """Returns the requests to a broker without rates, whose guard gives producers this verdict."""
    return [Request("alice", "Produce", 20, verdict), Request("bob", "Produce", 20, verdict, "other"),
            Request("admin", "Produce", 20, PASSES), Request("alice", "Fetch", 200, PASSES),
            Request("alice", "Metadata", 0, PASSES)]


class Start(typing.NamedTuple):
    settings: dict[str, object]  # None removes the key.
    refusal: str | None  # A part of Muir's message; None: it starts.
    kafka_differs: bool = False  # docs/reference/deviations.md lists these.


STARTS = [
    Start({"produce": 0, "fetch": "1e6", EXCLUDED: "User:a;;", VALIDITY: "p1dt0.5s", "kafka.clientIdPrefix": "x"}, None),
    Start({BYTES: 1, RATIO: 0.1, INTERVAL: 0}, None),
    Start({BYTES: 0, "kafka.admin.request.timeout.ms": 5000}, None),
    Start({BYTES: 1, RATIO: 0.1}, "are both set"),
    Start({"produce": "fast"}, "static.produce: Not a number"),
    Start({BYTES: -1}, f"{BYTES}: Value must be at least 0"),
    Start({RATIO: 1.5}, f"{RATIO}: Value must be no more than 1"),
    Start({FALLBACK: -0.5}, f"{FALLBACK}: Value must be at least 0"),
    Start({VALIDITY: "5m"}, "ISO 8601"),
    Start({EXCLUDED: "alice"}, "Expected User:NAME"),
    Start({EXCLUDED: "User:a,User:b"}, "Expected User:NAME"),
    Start({EXCLUDED: ""}, "Expected User:NAME"),
    Start({BYTES: 1, BOOTSTRAP: None}, "Missing required configuration"),
    Start({BYTES: 1, BOOTSTRAP: "localhost"}, "HOST:PORT"),
    Start({BYTES: 1, "kafka.admin.security.protocol": "TLS"}, "security.protocol is TLS"),
    Start({BYTES: 1, "kafka.admin.security.protocol": "SSL", "kafka.admin.ssl.truststore.location": "missing.jks"}, "missing.jks"),
    Start({BYTES: 1, "kafka.admin.ssl.engine.factory.class": "com.example.Engine"}, "ssl.engine.factory.class is not supported"),
    Start({"produce": 1000, BOOTSTRAP: None}, None, kafka_differs=True),
    Start({"storage.hard": 1000}, "storage.hard is not supported", kafka_differs=True),
]
