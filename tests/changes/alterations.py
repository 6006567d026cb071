"""The ways in which a vendor changes a member. Each applies to every member of that name in a document."""

import re
from dataclasses import dataclass, field
from decimal import Decimal


@dataclass(frozen=True)
class Alteration:
    kind: str  # a key of KINDS
    member: str
    to: str = ""  # the new name or value, or the name of the map around the member
    old: str = ""  # the value that is respelt or replaced
    is_flag: bool = True  # False if the member has other values too, so that false means empty, as in Odoo
    sent: list = field(default_factory=list)  # each altered member, as (name, value), with its value before

    def __str__(self):
        return " ".join(filter(None, (self.member, self.old, self.kind, self.to)))

    def __call__(self, value):
        if isinstance(value, list):
            return [self(item) for item in value]
        if not isinstance(value, dict):
            return value
        altered = {name: self(member) for name, member in value.items()}
        if self.member in altered:
            before = altered.pop(self.member)
            after = KINDS[self.kind](self, before)
            self.sent.extend((member, before) for member in after.items() if (member, before) not in self.sent)
            altered |= after
        return altered

    def restore(self, value):
        """Takes the change back where a request echoes it, since a vendor accepts its own new form."""
        if not isinstance(value, dict):
            return [self.restore(item) for item in value] if isinstance(value, list) else value
        echoes = {member[0]: before for member, before in self.sent if member in value.items()}
        rest = {name: self.restore(member) for name, member in value.items() if name not in echoes}
        return rest | ({self.member: echoes.popitem()[1]} if echoes else {})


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
    "retired": lambda change, value: {change.member: None, change.to: value},
    "dropped": lambda change, value: {},
    "retyped": lambda change, value: {change.member: value if value is False and not change.is_flag else retype(value)},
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
