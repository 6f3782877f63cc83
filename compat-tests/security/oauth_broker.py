"""A broker with OAUTHBEARER, and the base of the test cases that authenticate to it with a token."""

import unittest
import unittest.mock

from harness.raw_connection import RawConnection
from harness.security.issuer import Issuer
from harness.security.logins import OAUTH_MODULE, OAUTH_VALIDATOR
from harness.security.raw_login import authenticate, handshake, metadata_request
from harness.security.sasl_broker import SaslBroker

INVALID = '{"status":"invalid_token"}'
UNAVAILABLE = "Authentication failed: the authorization server is unavailable; try again later."
PREFIX = "listener.name.sasl_plaintext.oauthbearer"


class OAuthBroker(SaslBroker):
    MECHANISMS = ("OAUTHBEARER",)
    issuer = None
    keys_url = None
    options = ""
    expected = (f"{PREFIX}.sasl.oauthbearer.expected.audience={Issuer.AUDIENCE}",
                f"{PREFIX}.sasl.oauthbearer.expected.issuer={Issuer.URL}")

    def more_lines(self):
        return [*super().more_lines(), f"{PREFIX}.sasl.jaas.config={OAUTH_MODULE} required {self.options};",
                f"{PREFIX}.sasl.server.callback.handler.class={OAUTH_VALIDATOR}",
                f"{PREFIX}.sasl.oauthbearer.jwks.endpoint.url={self.keys_url or self.issuer.file.as_uri()}",
                *self.expected, "sasl.oauthbearer.jwks.endpoint.retry.backoff.max.ms=500"]


class TokenLogins(unittest.TestCase):
    broker = None

    def log_in(self, token, authorization_id=""):
        """(error, message, session lifetime); a refusal comes as a challenge first, which the client acknowledges."""
        with RawConnection(self.broker.sasl_address) as connection:
            self.assertEqual(handshake(connection, "OAUTHBEARER")[0], 0)
            message = f"n,{authorization_id},\x01auth=Bearer {token}\x01\x01"
            error, text, said, lifetime = authenticate(connection, message.encode())
            if not error and said:
                self.assertEqual(said.decode(), INVALID)
                return authenticate(connection, b"\x01")[:2] + (0,)
            if not error:
                self.assertIsNotNone(connection.call(metadata_request()))
            return error, text, lifetime
