"""Tells Schemathesis what a schema cannot say."""

import re
import uuid
from typing import Any

import schemathesis
from schemathesis.openapi.checks import RejectedPositiveData

# The only reasons for which the node may refuse a request that fits the description, as patterns for "operation: detail".
BEYOND_SCHEMA = [
    # Names that the integration or the cluster lacks, and positions that no answer gave.
    r"there is no (?!parameter)|has no message|write one of|names no region|name the source that takes",
    # A layout or a row that `lint` would refuse in a file too.
    r"/v1/edits: the integration has mistakes",
    r"`after` is|is not an exception id|`seen` is",
    # Times, amounts and delimiters, which have many forms.
    r"is not a (month|day|duration)|is still to come|`(since|until|snooze|older_than|today|amount_from|amount_to|delimiter)` is",
    # Lengths in bytes.
    r"has \d+ bytes, at most|`file` is missing or longer",
    # Members that need or exclude each other.
    r"(send|choose) one of|`end` deploys no files|only messages in quarantine|type of the rows is missing|erasures: `reason`",
]


@schemathesis.hook
def filter_failure(context: Any, failure: Any, case: Any, response: Any) -> bool:
    if not isinstance(failure, RejectedPositiveData):
        return True
    refusal = f"{case.operation.label}: {response.json()['detail']}"
    return not any(re.search(pattern, refusal) for pattern in BEYOND_SCHEMA)


@schemathesis.hook
def before_call(context: Any, case: Any, kwargs: Any) -> None:
    """Gives each valid command a new `Idempotency-Key`, so that it reaches its process."""
    if "Idempotency-Key" in (case.headers or {}) and case.meta.generation.mode.is_positive:
        case.headers["Idempotency-Key"] = uuid.uuid4().hex
