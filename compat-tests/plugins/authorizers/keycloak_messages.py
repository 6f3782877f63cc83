"""The request for grants, and its responses in the mock.  plugins/keycloak/real_server_test.py compares them with Keycloak."""

from harness.security.authorization_server import Response

FORM = {"audience": "kafka & co", "grant_type": "urn:ietf:params:oauth:grant-type:uma-ticket", "response_mode": "permissions"}
NOT_GRANTED = (403, {"error": "access_denied", "error_description": "not_authorized"})
TOKEN_IS_REJECTED = (400, {"error": "invalid_grant", "error_description": "Invalid bearer token"})


def grants(*permissions: str) -> Response:
    """Each is RESOURCE, or RESOURCE=SCOPE SCOPE..."""
    parts = (one.partition("=") for one in permissions)
    return 200, [{"rsname": name, **({"scopes": scopes.split()} if has_scopes else {})} for name, has_scopes, scopes in parts]
