"""The threads that introspect the tokens of concurrent callers in batches."""

import contextlib
import copy
import threading
import time
from collections import deque
from concurrent.futures import Future, InvalidStateError
from typing import NamedTuple

from ._cache import LeasedCache
from ._claims import Claims
from ._credentials import AuthenticatedNodes
from ._errors import KeystoneError, NodeError, UnavailableError
from ._lease import Lease
from ._nodes import PAUSE_AFTER_ALL_FAILED
from ._process import now
from ._request_ids import RequestIds, headers_of_ids

# So many requests are under way at once. Tokens that arrive meanwhile form the next batch, so nobody waits for a batch
# to fill. A token never joins a request that was sent earlier, whose answer could predate a revocation.
_MAX_REQUESTS = 4
_MAX_BATCH = 100
_MAX_BATCH_BYTES = 500 << 10  # A node reads 512 KB.


class _Question(NamedTuple):
    token: str
    ids: RequestIds
    answer: Future[Claims]


class Batcher:
    """One process's queue of tokens, with its cache if it has one."""

    def __init__(self, client: AuthenticatedNodes, cache: LeasedCache | None) -> None:
        self.cache = cache
        self.failure: Exception | None = None  # the last one, until a node answers
        self._client, self._nodes = client, client.nodes
        self._changed = threading.Condition()
        self._waiting: deque[_Question] = deque()  # the oldest first
        self._senders = self._idle = 0
        self._lease: Lease | None = None
        self._closed = False

    def submit(self, token: str, ids: RequestIds) -> Future[Claims]:
        """Queues a token. A caller who stops waiting cancels the future."""
        question = _Question(token, ids, Future())
        with self._changed:
            if self._closed:
                raise UnavailableError("the introspector is closed")
            if self.cache and not self._lease:
                self._lease = Lease(self._client, self.cache)
            if not self._idle and self._senders < _MAX_REQUESTS:
                threading.Thread(target=self._send, name="keystone-introspector", daemon=True).start()
                self._senders += 1
            self._waiting.append(question)
            self._changed.notify()
        return question.answer

    def close(self) -> None:
        with self._changed:
            self._closed = True
            waiting = list(self._waiting)
            self._waiting.clear()
            self._changed.notify_all()
        _fail(waiting, UnavailableError("the introspector is closed"))
        if self._lease:
            self._lease.close()
        self._nodes.close()

    def _send(self) -> None:
        failures = 0
        while batch := self._next_batch():
            turn = self._nodes.turn
            try:
                self._ask(self._nodes.url(turn), batch)
                self.failure, failures = None, 0
            except KeystoneError as error:
                _fail(batch, error)
            except Exception as error:  # Whatever a broken node causes, this thread must go on.
                self.failure = error
                self._nodes.give_up(turn)
                with self._changed:
                    self._waiting.extendleft(reversed(batch))
                failures += 1
                if failures % len(self._nodes.cluster.urls) == 0:
                    time.sleep(PAUSE_AFTER_ALL_FAILED)

    def _next_batch(self) -> list[_Question]:
        """Waits for questions whose callers still wait. Returns none once the batcher is closed."""
        batch: list[_Question] = []
        size = 0
        with self._changed:
            while True:
                while self._waiting and len(batch) < _MAX_BATCH and size < _MAX_BATCH_BYTES:
                    question = self._waiting.popleft()
                    if not question.answer.cancelled():
                        batch.append(question)
                        size += len(question.token)
                if batch or self._closed:
                    return batch
                self._idle += 1
                self._changed.wait()
                self._idle -= 1

    def _ask(self, url: str, batch: list[_Question]) -> None:
        tokens = [question.token for question in batch]
        stream = self.cache.stream if self.cache else None
        headers = headers_of_ids([question.ids for question in batch])
        if stream:
            headers["Keystone-Cache-Stream"] = stream
        asked = now()
        said = self._client.post(f"{url}/api/v1/auth/introspect-batch", {"tokens": tokens}, headers).result()
        results = said.get("results")
        if not isinstance(results, list) or len(results) != len(batch) or not all(map(_is_result, results)):
            raise NodeError(f"{url} did not answer with a result for each token")
        answers = [Claims(result) for result in results]
        if self.cache and stream:
            self.cache.store(stream, asked, tokens, answers, said.get("cache"))
        for question, claims in zip(batch, answers, strict=True):
            with contextlib.suppress(InvalidStateError):  # The caller has stopped waiting.
                question.answer.set_result(claims)


def _is_result(value: object) -> bool:
    return isinstance(value, dict) and isinstance(value.get("active"), bool)


def _fail(questions: list[_Question], error: KeystoneError) -> None:
    for question in questions:
        with contextlib.suppress(InvalidStateError):
            question.answer.set_exception(copy.copy(error))  # Each caller adds to the traceback.
