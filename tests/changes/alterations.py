"""The ways in which a vendor changes a member. Each applies to every member of that name in a document."""

import re
from dataclasses import dataclass
from decimal import Decimal


@dataclass(frozen=True)
class Alteration:
    kind: str  # a key of KINDS
    member: str
    to: str = ""  # the new name or value, or the name of the map around the member
    old: str = ""  # the value that is respelt or replaced

    def __str__(self):
        return " ".join(filter(None, (self.member, self.old, self.kind, self.to)))

    def __call__(self, value):
        if isinstance(value, list):
            return [self(item) for item in value]
        if not isinstance(value, dict):
            return value
        altered = {name: self(member) for name, member in value.items()}
        if self.member in altered:
            altered |= KINDS[self.kind](self, altered.pop(self.member))
        return altered


def retype(value):
    """Returns the value in another type. An amount becomes a number of cents, and an empty value stays."""
    match value:
        case None | "" | []:
            return value
        case bool():
            return str(value).lower()
        case int() | Decimal() | float():
            return str(value)
        case str() if re.fullmatch(r"-?\d+\.\d+", value):
            return int(Decimal(value) * 100)
        case str() if re.fullmatch(r"[1-9]\d*", value):
            return int(value)
        case dict():
            return [value]
    return {"content": value}


KINDS = {
    "renamed": lambda change, value: {change.to: value},
    "nested": lambda change, value: {change.to: {change.member: value}},
    "dropped": lambda change, value: {},
    "retyped": lambda change, value: {change.member: retype(value)},
    "respelt": lambda change, value: {change.member: value.swapcase() if value == change.old else value},
    "revalued": lambda change, value: {change.member: change.to if value == change.old else value},
}


def keep(document):
    return document


def leave_out_empty(value):
    """Returns a document as the systems send it that have no null."""
    if isinstance(value, dict):
        return {name: leave_out_empty(member) for name, member in value.items() if member is not None}
    return [leave_out_empty(item) for item in value] if isinstance(value, list) else value
