"""The contents of a token."""

import base64
import copy
import hashlib
import re
from collections.abc import Iterator, Mapping
from typing import Any

from ._errors import InvalidTokenError

_TOKEN_FORM = re.compile(r"[!#-\[\]-~]{1,8192}")  # wider than RFC 6750 §2.1, for imported API keys


class Claims(Mapping[str, Any]):
    """What a token says, whether it was checked offline or by introspection.

    The attributes have the common claims, and `claims["name"]` has every claim. Requests share these objects, so they
    cannot be changed. The claims of an inactive token are false in a condition.
    """

    __slots__ = ("_active", "_audiences", "_bound", "_data", "_groups", "_roles", "_scopes")

    def __init__(self, data: Mapping[str, Any]) -> None:
        self._data = dict(data)
        self._active = data.get("active", True) is True
        self._audiences = _names(data.get("aud"))
        self._scopes = frozenset(str(data.get("scope") or "").split())
        self._roles = _names(data.get("roles"))
        self._groups = _names(data.get("groups"))
        self._bound = bool(data.get("cnf"))

    @property
    def active(self) -> bool:
        """Whether the token is valid now. An inactive token has no other claims."""
        return self._active

    @property
    def sub(self) -> str:
        """The id of the user, or the client id of a service that calls for itself."""
        return str(self._data.get("sub", ""))

    @property
    def client_id(self) -> str | None:
        """The client to which the token was issued."""
        return self._data.get("client_id")

    @property
    def username(self) -> str | None:
        """The user's name, which can change. Use `sub` as a key."""
        return self._data.get("username")

    @property
    def org_id(self) -> str | None:
        """The id of the user's organization, or None if they belong to none. Keep each customer's data by it."""
        return self._data.get("org_id")

    @property
    def org_name(self) -> str | None:
        """The name of the user's organization."""
        return self._data.get("org_name")

    @property
    def is_robot(self) -> bool:
        """Whether the caller is a robot: an account that is no person, and has only API keys."""
        return self._data.get("is_robot") is True

    @property
    def audiences(self) -> frozenset[str]:
        """The services for which the token was made."""
        return self._audiences

    @property
    def scopes(self) -> frozenset[str]:
        """The token's scopes, which may be none. To test for one, use `has_scope`."""
        return self._scopes

    @property
    def roles(self) -> frozenset[str]:
        """The user's roles."""
        return self._roles

    @property
    def groups(self) -> frozenset[str]:
        """The user's groups, if the token's client has the claim `groups`."""
        return self._groups

    def has_scope(self, scope: str) -> bool:
        """Follows Keystone's own rule: admin:x includes read:x and write:x."""
        if scope in self._scopes:
            return True
        action, colon, resource = scope.partition(":")
        return bool(colon) and action in ("read", "write") and f"admin:{resource}" in self._scopes

    def __getitem__(self, name: str) -> Any:
        value = self._data[name]
        return copy.deepcopy(value) if isinstance(value, list | dict) else value

    def __iter__(self) -> Iterator[str]:
        return iter(self._data)

    def __len__(self) -> int:
        return len(self._data)

    def __bool__(self) -> bool:
        return self._active

    def __repr__(self) -> str:
        return f"Claims({self._data!r})"


def may_be_token(text: object) -> bool:
    """Tells whether a text has the size and the characters of a token."""
    return isinstance(text, str) and _TOKEN_FORM.fullmatch(text) is not None


def accept(claims: Claims, audience: str, certificate: bytes | None, *, bound: bool = False) -> Claims:
    """Returns the claims if the token is active, is for this audience, and belongs to the caller (RFC 8705 §3)."""
    if not claims._active or audience not in claims._audiences:
        raise InvalidTokenError
    if claims._bound:
        confirmation = claims["cnf"]
        thumbprint = confirmation.pop("x5t#S256", None)
        if confirmation and not bound:
            raise InvalidTokenError("the access token is bound to a key, and this service does not check proofs")
        if thumbprint is not None and (certificate is None or thumbprint != _thumbprint(certificate)):
            raise InvalidTokenError("the access token is bound to a certificate that the caller has not shown")
    return claims


def _thumbprint(certificate: bytes) -> str:
    return base64.urlsafe_b64encode(hashlib.sha256(certificate).digest()).rstrip(b"=").decode()


def _names(value: object) -> frozenset[str]:
    return frozenset(name for name in (value if isinstance(value, list) else [value]) if isinstance(name, str))


INACTIVE = Claims({"active": False})
