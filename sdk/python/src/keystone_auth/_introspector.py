"""Token checks by introspection (RFC 7662)."""

import asyncio
import concurrent.futures
import os
from collections.abc import Sequence
from typing import TypeVar

from ._batcher import Batcher
from ._cache import LeasedCache
from ._claims import INACTIVE, Claims, accept, may_be_token
from ._credentials import AuthenticatedNodes, Credentials
from ._nodes import Authorities, Cluster, Nodes, timed_out
from ._process import PerProcess
from ._request_ids import NO_IDS, RequestIds

_Self = TypeVar("_Self", bound="BaseIntrospector")


class BaseIntrospector:
    """What Introspector and AsyncIntrospector share. Both work with each kind of middleware."""

    def __init__(
        self,
        urls: str | Sequence[str],
        *,
        client_id: str,
        client_secret: str | None = None,
        token_file: str | os.PathLike[str] | None = None,
        audience: str | None = None,
        cache_lease: bool = False,
        cache_size: int = 10_000,
        ca: Authorities = None,
        timeout: float = 6,
    ) -> None:
        """Checks the options, and connects only when there is a token to ask about.

        Args:
            urls: The addresses of the nodes, or that of their load balancer. The first is asked until it fails.
            client_id: This service's own client.
            client_secret: The client's secret.
            token_file: A file with the token that the platform gave this service. It replaces `client_secret`.
            audience: The name of this service. `verify` and the middleware need it, and refuse tokens without it.
            cache_lease: Answer from memory under a lease. The client needs the option of the same name.
            cache_size: How many answers are kept at most.
            ca: A PEM file with private authorities, or an SSL context.
            timeout: For how many seconds a caller waits at most. One node gets a third of that time.
        """
        cluster, credentials = Cluster(urls, ca, timeout), Credentials(client_id, client_secret, token_file)
        if cache_size < 1:
            raise ValueError("cache_size must be at least 1")
        self.audience = audience
        self._timeout = timeout

        def start() -> Batcher:
            cache = LeasedCache(cache_size) if cache_lease else None
            return Batcher(AuthenticatedNodes(Nodes(cluster), credentials), cache)

        self._batcher = PerProcess(start)

    @property
    def cache_hits(self) -> int:
        """How many checks this process has answered from its cache."""
        cache = self._batcher.get().cache
        return cache.hits if cache else 0

    def close(self) -> None:
        """Releases the lease and closes the connections."""
        self._batcher.get().close()

    def __enter__(self: _Self) -> _Self:
        return self

    def __exit__(self, *_: object) -> None:
        self.close()

    def _required_audience(self) -> str:
        if not self.audience:
            raise ValueError("the introspector needs audience, the name of this service, to refuse other tokens")
        return self.audience

    def _known(self, token: str) -> Claims | None:
        """Returns the answer if it needs no request."""
        cache = self._batcher.get().cache
        if cache and (claims := cache.get(token)) is not None:
            return claims
        return None if may_be_token(token) else INACTIVE  # It must not spoil the batch of others.

    def _introspect(self, token: str, ids: RequestIds = NO_IDS) -> Claims:
        if (claims := self._known(token)) is not None:
            return claims
        batcher = self._batcher.get()
        answer = batcher.submit(token, ids)
        try:
            return answer.result(self._timeout)
        except concurrent.futures.TimeoutError:
            raise timed_out(batcher.failure) from batcher.failure
        finally:
            answer.cancel()

    async def _ask_async(self, token: str, ids: RequestIds = NO_IDS) -> Claims:
        batcher = self._batcher.get()
        try:
            return await asyncio.wait_for(asyncio.wrap_future(batcher.submit(token, ids)), self._timeout)
        except asyncio.TimeoutError:
            raise timed_out(batcher.failure) from batcher.failure

    def _verify(self, token: str, certificate: bytes | None, ids: RequestIds = NO_IDS) -> Claims:
        audience = self._required_audience()
        return accept(self._introspect(token, ids), audience, certificate)

    async def _verify_async(self, token: str, certificate: bytes | None, ids: RequestIds = NO_IDS) -> Claims:
        audience = self._required_audience()
        claims = self._known(token)
        return accept(await self._ask_async(token, ids) if claims is None else claims, audience, certificate)


class Introspector(BaseIntrospector):
    """Asks a cluster about tokens, so that a revocation holds at once. Threads can share one introspector.

    It sends the tokens of concurrent callers in one request, and turns to the next node when one fails.
    """

    def introspect(self, token: str) -> Claims:
        """Returns Keystone's answer. Raises UnavailableError or RefusedError, which say nothing about the token."""
        return self._introspect(token)

    def verify(self, token: str, certificate: bytes | None = None) -> Claims:
        """Like `introspect`, but raises InvalidTokenError unless the token is active and is for this service.

        A token that is bound to a certificate also needs the caller's TLS certificate, in DER.
        """
        return self._verify(token, certificate)


class AsyncIntrospector(BaseIntrospector):
    """The Introspector for asyncio. It is not tied to one event loop."""

    async def introspect(self, token: str) -> Claims:
        """Returns Keystone's answer. Raises UnavailableError or RefusedError, which say nothing about the token."""
        claims = self._known(token)
        return await self._ask_async(token) if claims is None else claims

    async def verify(self, token: str, certificate: bytes | None = None) -> Claims:
        """Like `introspect`, but raises InvalidTokenError unless the token is active and is for this service.

        A token that is bound to a certificate also needs the caller's TLS certificate, in DER.
        """
        return await self._verify_async(token, certificate)

    async def aclose(self) -> None:
        """Like `close`, without blocking the event loop."""
        await asyncio.to_thread(self.close)

    async def __aenter__(self) -> "AsyncIntrospector":
        return self

    async def __aexit__(self, *_: object) -> None:
        await self.aclose()
