"""What schemathesis needs to know about synod. All of its checks stay on, for all routes."""

import re
import uuid

import schemathesis
from schemathesis.core.failures import ServerError
from schemathesis.openapi.checks import RejectedPositiveData, UseAfterFree

# A request can fit its schema and still deserve one of these errors.
RIGHTFUL_REFUSALS = [
    # They depend on the state of the store.
    "SYNOD_ERR_(PRECONDITION|LOCK_LOST|COMPACTED|FUTURE_REVISION|OTHER_CLUSTER)",
    "must be the cursor from an earlier response",
    "must be the one from the response that granted the lock",
    "This id has a place with another value",
    # A pattern cannot bound the number in an event id.
    "Last-Event-ID must be a decimal number",
    # OpenAPI cannot relate two query parameters.
    "Give (both|either) ",
    r"The cursor is from a list with another prefix\.",
    # JSON Schema cannot compare two values: a key that is written twice, the ends of a range, or two members.
    "SYNOD_ERR_TRANSACTION",
    "has an end that does not come after its start",
    "covers every key",
    "have the same (id|name)",
    # JSON Schema counts characters, and the limit of a key is in bytes.
    "SYNOD_ERR_KEY_LENGTH",
]


@schemathesis.hook
def filter_failure(context, failure, case, response):
    if isinstance(failure, RejectedPositiveData):
        return not re.search("|".join(RIGHTFUL_REFUSALS), response.text)
    # A read of the past finds a key that was deleted later.
    if isinstance(failure, UseAfterFree):
        return not case.query.get("revision")
    # No new member listens at the address, and 502 says just that.
    is_unreachable = case.operation.label == "POST /v1/members" and response.status_code == 502
    return not (isinstance(failure, ServerError) and is_unreachable)


@schemathesis.hook
def before_call(context, case, kwargs):
    if not case.meta.generation.mode.is_positive:
        return
    # With a used key, a write would be refused before it runs.
    if "Idempotency-Key" in case.headers:
        case.headers["Idempotency-Key"] = str(uuid.uuid4())
    for fields in objects_in(case.body):
        # A member connects to the addresses that it gets, and a test must not call other people's hosts.
        if "address" in fields:
            fields["address"] = "127.0.0.1:2"
        # A lease that expires between two requests would look like a lost one.
        if "ttlMs" in fields:
            fields["ttlMs"] = max(fields["ttlMs"], 3_600_000)


def objects_in(part):
    if isinstance(part, dict):
        yield part
        part = list(part.values())
    if isinstance(part, list):
        for item in part:
            yield from objects_in(item)
