#!/usr/bin/env python3
# test compat/plugins/oauth-verdicts tier=deep seconds=300
"""Plays the table of logins to Muir, and with --with-kafka also to Apache Kafka with Strimzi's OAuth library."""

import argparse
import contextlib
import pathlib
import sys
import tempfile

from harness.raw_connection import RawConnection
from harness.security.authorization_server import BROKER_SECRET, BROKER_TOKEN, AuthorizationServer
from harness.security.raw_login import plain
from plugins.oauth import login_table
from plugins.oauth.handler_broker import REJECTED, SECONDS_MAX, UNAVAILABLE, HandlerBroker, bearer, log_in


def count_wrong_verdicts(broker: HandlerBroker, logins: list[login_table.Login]) -> int:
    wrong = 0
    for login in logins:
        # Kafka has one error for both.
        expected = REJECTED if broker.kind == "kafka" and login.verdict == UNAVAILABLE else login.verdict
        if (verdict := broker.verdict(login.listener, login.message)) != expected:
            print(f"{broker.kind}: {login.listener}: {login.what}: {verdict!r} instead of {expected!r}")
            wrong += 1
    bearers = sum(login.message.startswith(b"n,") for login in logins)
    print(f"{broker.kind}: {bearers} logins by OAUTHBEARER, {len(logins) - bearers} by PLAIN, {wrong} wrong verdicts", flush=True)
    return wrong


def check_lifetimes(broker: HandlerBroker, token: str) -> None:
    """Only a session of OAUTHBEARER ends with its token."""
    for message, expires in (bearer(token), True), (plain("alice", token), False):
        with RawConnection(broker.addresses["NO_ENDPOINT"], SECONDS_MAX) as connection:
            error, lifetime = log_in(connection, message)
            assert error == 0 and (0 < lifetime <= 3_600_000 if expires else lifetime == 0), (error, lifetime)


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--with-kafka", action="store_true")
    kinds = ["muir", "kafka"] if parser.parse_args().with_kafka else ["muir"]
    wrong = 0
    with tempfile.TemporaryDirectory() as name, contextlib.closing(AuthorizationServer(folder := pathlib.Path(name))) as server:
        broker = HandlerBroker(folder / "broker", login_table.listeners(server, folder), login_table.KEYS, login_table.VARIABLES)
        logins = list(login_table.logins(server))
        for kind in kinds:
            broker.kind = kind
            with broker:
                wrong += count_wrong_verdicts(broker, logins)
                check_lifetimes(broker, server.jwt())
            if kind == "muir":
                for secret in (BROKER_SECRET, BROKER_TOKEN, "client-secret", "opaque+token", server.jwt()[:16]):
                    assert secret not in broker.log.read_text(), f"the log has {secret}"
    return 1 if wrong else 0


if __name__ == "__main__":
    sys.exit(main())
