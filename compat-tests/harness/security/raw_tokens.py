"""The four requests of delegation tokens (KIP-48), at every version.  Each returns None if the broker closes the connection."""

import typing

from harness.schema_client import try_call

CREATE_VERSIONS = (1, 2, 3)
WITH_OWNER = 3  # Since; KIP-373.

NONE, UNKNOWN_SERVER_ERROR = 0, -1
AUTH_DISABLED, NOT_FOUND, OWNER_MISMATCH, REQUEST_NOT_ALLOWED, AUTHORIZATION_FAILED, EXPIRED = range(61, 67)
INVALID_PRINCIPAL_TYPE = 67


class Token(typing.NamedTuple):
    error: int
    owner: str
    requester: str | None  # None before version 3.
    issued: int
    expires: int
    ends: int
    id: str
    hmac: bytes
    renewers: tuple = ()


def _principals(names):
    return None if names is None else [dict(zip(("principal_type", "principal_name"), name.split(":", 1), strict=True)) for name in names]


def _name(principal):
    return f"{principal.principal_type}:{principal.principal_name}"


def _token(error, fields, times, version):
    requester = f"{fields.token_requester_principal_type}:{fields.token_requester_principal_name}" if version >= WITH_OWNER else None
    return Token(error, _name(fields), requester, *times, fields.token_id, fields.hmac, tuple(map(_name, fields.get("renewers", ()))))


def _expiry(response):
    return None if response is None else (response.error_number, response.expiry_timestamp_ms)


def create(connection, renewers=(), max_lifetime_ms=-1, owner="", version=3):
    """`owner`: a principal, empty for the requester; a pair is its type, which may be None, and its name."""
    kind, name = owner if isinstance(owner, tuple) else (owner.split(":", 1) if owner else ("", ""))
    made = try_call(connection, "CreateDelegationToken", version, owner_principal_type=kind, owner_principal_name=name,
                    renewers=_principals(renewers), max_lifetime_ms=max_lifetime_ms)
    if made is None:
        return None
    return _token(made.error_number, made, (made.issue_timestamp_ms, made.expiry_timestamp_ms, made.max_timestamp_ms), version)


def renew(connection, hmac, period_ms=-1, version=2):
    """(error, when it expires)"""
    return _expiry(try_call(connection, "RenewDelegationToken", version, hmac=hmac, renew_period_ms=period_ms))


def expire(connection, hmac, period_ms=-1, version=2):
    """(error, when it expires)"""
    return _expiry(try_call(connection, "ExpireDelegationToken", version, hmac=hmac, expiry_time_period_ms=period_ms))


def describe(connection, owners=None, version=3):
    """(error, {id: token}); None: everybody's."""
    response = try_call(connection, "DescribeDelegationToken", version, owners=_principals(owners))
    if response is None:
        return None
    return response.error_number, {one.token_id: _token(NONE, one, (one.issue_timestamp, one.expiry_timestamp, one.max_timestamp), version)
                                   for one in response.tokens}
