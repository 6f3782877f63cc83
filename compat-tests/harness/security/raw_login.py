"""The requests of a login, and PLAIN and SCRAM as a client speaks them."""

import base64
import hashlib
import hmac

from harness.raw_connection import RawConnection
from harness.schema_client import request_frame, try_call

ILLEGAL_SASL_STATE, UNSUPPORTED_SASL_MECHANISM, SASL_AUTHENTICATION_FAILED = 34, 33, 58
NETWORK_EXCEPTION = 13


def metadata_request():
    return request_frame("Metadata", 1, 9, topics=[])


def handshake(connection, mechanism, version=1):
    """(error, mechanisms); None if the broker closed the connection."""
    response = try_call(connection, "SaslHandshake", version, mechanism=mechanism)
    return None if response is None else (response.error_number, response.mechanisms)


def authenticate(connection, token):
    """(error, message, bytes, session lifetime in milliseconds); None if the broker closed the connection."""
    response = try_call(connection, "SaslAuthenticate", 1, auth_bytes=token)
    return None if response is None else (response.error_number, response.error_message, response.auth_bytes, response.session_lifetime_ms)


def plain(user, password, authorization_id=""):
    return f"{authorization_id}\0{user}\0{password}".encode()


def token_error(connection: RawConnection, token: str) -> int:
    """The result of a login by OAUTHBEARER.  It acknowledges a rejection, as a client does."""
    assert handshake(connection, "OAUTHBEARER")[0] == 0
    error, _, challenge, _ = authenticate(connection, f"n,,\x01auth=Bearer {token}\x01\x01".encode())
    return int(authenticate(connection, b"\x01")[0] if challenge else error)


def log_in(connection, mechanism, user, password, **details):
    """What the last message of a whole login was answered with; see authenticate()."""
    if mechanism == "PLAIN":
        assert handshake(connection, mechanism)[0] == 0
        return authenticate(connection, plain(user, password))
    assert handshake(connection, mechanism)[0] == 0
    scram = Scram(mechanism, user, password, **details)
    first = authenticate(connection, scram.first())
    return first if first[0] else authenticate(connection, scram.final(first[2]))


class Scram:
    """One login; `mechanism` is SCRAM-SHA-256 or SCRAM-SHA-512."""

    def __init__(self, mechanism, user, password, nonce="fyko+d2lbbFgONRv9qkxdawL", extensions="", authorization_id=""):
        self.digest = "sha256" if mechanism.endswith("256") else "sha512"
        self.password = password
        self.gs2_header = f"n,a={authorization_id}," if authorization_id else "n,,"
        self.bare = f"n={user.replace('=', '=3D').replace(',', '=2C')},r={nonce}{extensions}"

    def first(self):
        return (self.gs2_header + self.bare).encode()

    def final(self, server_first, repeats=""):
        """`repeats` stands before the nonce, as the client's own one does in librdkafka before 2.6.1."""
        text = server_first.decode()
        nonce, salt, iterations = (part[2:] for part in text.split(","))
        salted = hashlib.pbkdf2_hmac(self.digest, self.password.encode(), base64.b64decode(salt), int(iterations))
        client_key = hmac.digest(salted, b"Client Key", self.digest)
        without_proof = f"c={base64.b64encode(self.gs2_header.encode()).decode()},r={repeats}{nonce}"
        message = f"{self.bare},{text},{without_proof}".encode()
        signature = hmac.digest(hashlib.new(self.digest, client_key).digest(), message, self.digest)
        proof = bytes(a ^ b for a, b in zip(client_key, signature))
        return f"{without_proof},p={base64.b64encode(proof).decode()}".encode()
