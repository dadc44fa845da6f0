"""The rules that all kinds of middleware share: where a request has its token, and how it is refused (RFC 6750)."""

import re
import ssl
from collections.abc import Awaitable, Callable, Iterable, Mapping
from http import HTTPStatus
from typing import Any, Protocol

from ._claims import Claims
from ._errors import InvalidTokenError, KeystoneError, UnavailableError, log
from ._introspector import BaseIntrospector
from ._request_ids import RequestIds

Names = str | Iterable[str]


class OfflineChecker(Protocol):
    """A Verifier, or a stand-in for your tests. `verify` must not block."""

    def verify(self, token: str, certificate: bytes | None = None, /) -> Claims: ...


Checker = BaseIntrospector | OfflineChecker


class Refusal(Exception):
    """The response for a request that may not pass."""

    def __init__(self, status: int, headers: dict[str, str]) -> None:
        self.status, self.headers = status, headers
        self.text = HTTPStatus(status).phrase


class Guard:
    """Lets a request pass if its token is good, has all the scopes, one of the roles, and one of the groups."""

    def __init__(self, tokens: Checker, scopes: Names, role: Names | None, group: Names | None) -> None:
        self.scopes = (scopes if isinstance(scopes, str) else " ".join(scopes)).split()
        if not all(re.fullmatch(r"[!#-\[\]-~]+", scope) for scope in self.scopes):
            raise ValueError("each scope must be a text such as read:orders")
        self._roles, self._groups = _any_of("role", role), _any_of("group", group)
        self._verify: Callable[[str, bytes | None, RequestIds], Claims]
        self._verify_async: Callable[[str, bytes | None, RequestIds], Awaitable[Claims]] | None = None
        if isinstance(tokens, BaseIntrospector):
            tokens._required_audience()
            self._verify, self._verify_async = tokens._verify, tokens._verify_async
        else:
            self._verify = lambda token, certificate, _: tokens.verify(token, certificate)

    def check(self, authorization: str, certificate: str | None, ids: RequestIds) -> Claims:
        """Returns the claims of the caller, whose certificate is in PEM, or raises a Refusal."""
        try:
            return self._authorize(self._verify(_bearer_token(authorization), _der(certificate), ids))
        except KeystoneError as error:
            raise _refusal_for(error) from error

    async def check_asgi(self, scope: Mapping[str, Any]) -> Claims:
        """Like `check`, for the scope of an ASGI connection."""
        headers = {b"authorization": "", b"x-request-id": "", b"traceparent": ""}
        for name, value in reversed(list(scope["headers"])):  # The first of several headers counts.
            if name in headers:
                headers[name] = value.decode("latin-1")
        authorization, certificate = headers[b"authorization"], None
        ids = RequestIds(headers[b"x-request-id"], headers[b"traceparent"])
        if (extensions := scope.get("extensions")) and "tls" in extensions:
            certificate = next(iter(extensions["tls"].get("client_cert_chain") or ()), None)
        if self._verify_async is None:
            return self.check(authorization, certificate, ids)
        try:
            return self._authorize(await self._verify_async(_bearer_token(authorization), _der(certificate), ids))
        except KeystoneError as error:
            raise _refusal_for(error) from error

    def _authorize(self, claims: Claims) -> Claims:
        # Middleware checks no DPoP proofs, so it refuses such tokens even if its verifier accepts them.
        if not claims._active or (claims._bound and "jkt" in claims["cnf"]):
            raise InvalidTokenError
        for scope in self.scopes:
            if not claims.has_scope(scope):
                challenge = f'Bearer error="insufficient_scope", scope="{" ".join(self.scopes)}"'
                raise Refusal(403, {"WWW-Authenticate": challenge})
        lacks_role = self._roles is not None and self._roles.isdisjoint(claims.roles)
        lacks_group = self._groups is not None and self._groups.isdisjoint(claims.groups)
        if lacks_role or lacks_group:
            raise Refusal(403, {"WWW-Authenticate": 'Bearer error="insufficient_scope"'})
        return claims


def name_set(names: Names) -> frozenset[str]:
    return frozenset([names] if isinstance(names, str) else names)


def _any_of(option: str, names: Names | None) -> frozenset[str] | None:
    if names is None:
        return None
    wanted = name_set(names)
    if not wanted or not all(wanted):
        raise ValueError(f"{option} must be a name, or a list of at least one name")
    return wanted


def _bearer_token(authorization: str) -> str:
    scheme, _, token = authorization.partition(" ")
    token = token.strip()
    if not token or scheme.lower() not in ("bearer", "token"):  # imported API keys may come with Token
        raise Refusal(401, {"WWW-Authenticate": "Bearer"})
    return token


def _der(pem: str | None) -> bytes | None:
    try:
        return ssl.PEM_cert_to_DER_cert(pem) if pem else None
    except ValueError:
        return None


def _refusal_for(error: KeystoneError) -> Refusal:
    if isinstance(error, InvalidTokenError):
        return Refusal(401, {"WWW-Authenticate": 'Bearer error="invalid_token"'})
    if isinstance(error, UnavailableError):  # A 401 would make the caller throw its token away.
        log.warning("Can't check a token: %s", error)
        return Refusal(503, {"Retry-After": str(error.retry_after or 1)})
    log.error("Can't check a token: %s", error)
    return Refusal(500, {})
