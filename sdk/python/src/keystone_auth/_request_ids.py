"""The IDs of the request that a token came with, by which `keystone token explain --request` finds its refusal."""

import re
from collections.abc import Sequence
from typing import NamedTuple

# Visitors choose these headers. Any other form could spoil the batch of others, and Keystone would ignore it.
_REQUEST_ID = re.compile(r"([A-Za-z0-9._-]{1,64})\Z")
_TRACE_ID = re.compile(r"[0-9a-f]{2}-([0-9a-f]{32})-")


class RequestIds(NamedTuple):
    """The values of the headers X-Request-ID and traceparent."""

    request_id: str = ""
    traceparent: str = ""


NO_IDS = RequestIds()


def headers_of_ids(batch: Sequence[RequestIds]) -> dict[str, str]:
    """Returns the headers that list the IDs of a batch, in the order of its tokens."""
    lists = {
        "Keystone-Request-Ids": [_id_in(_REQUEST_ID, ids.request_id) for ids in batch],
        "Keystone-Trace-Ids": [_id_in(_TRACE_ID, ids.traceparent) for ids in batch],
    }
    return {name: ",".join(ids) for name, ids in lists.items() if any(ids)}


def _id_in(form: re.Pattern[str], header: str) -> str:
    match = form.match(header)
    return match[1] if match else ""
