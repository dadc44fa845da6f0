"""Middleware for WSGI frameworks, such as Flask and Django."""

from collections.abc import Callable, Iterable
from typing import Any

from ._guard import Checker, Guard, Names, Refusal, name_set
from ._request_ids import RequestIds

__all__ = ["RequireToken"]


class RequireToken:
    """Lets requests pass only with a good token, whose Claims it puts into environ["keystone.caller"].

    The token needs all of the scopes, one of the roles, and one of the groups. Other requests get 401 or 403, or 503
    if Keystone cannot be asked. Requests for exactly one of the `open_paths` need no token.
    """

    def __init__(
        self,
        app: Callable[[dict[str, Any], Any], Iterable[bytes]],
        tokens: Checker,
        *,
        scopes: Names = (),
        role: Names | None = None,
        group: Names | None = None,
        open_paths: Names = (),
    ) -> None:
        self._app, self._guard, self._open_paths = app, Guard(tokens, scopes, role, group), name_set(open_paths)

    def __call__(self, environ: dict[str, Any], start_response: Callable[..., Any]) -> Iterable[bytes]:
        if environ.get("PATH_INFO") not in self._open_paths:
            ids = RequestIds(environ.get("HTTP_X_REQUEST_ID", ""), environ.get("HTTP_TRACEPARENT", ""))
            try:
                caller = self._guard.check(environ.get("HTTP_AUTHORIZATION", ""), environ.get("SSL_CLIENT_CERT"), ids)
            except Refusal as refusal:
                headers = {"Content-Type": "text/plain", "Content-Length": str(len(refusal.text)), **refusal.headers}
                start_response(f"{refusal.status} {refusal.text}", list(headers.items()))
                return [refusal.text.encode()]
            environ["keystone.caller"] = caller
        return self._app(environ, start_response)
