"""Two payment providers, which keep their balances and write settlement files in the shipped layouts. Amounts are in cents."""

from dataclasses import dataclass, field
from datetime import date

from .common import from_cents

Row = dict[str, object]


@dataclass(frozen=True)
class Movement:
    """A charge, or with a minus a refund."""

    id: str
    day: date
    cents: int
    order: str
    method: str


@dataclass
class Provider:
    balance: int = 0
    # All that it has kept and paid out.
    fees: int = 0
    paid_out: int = 0
    seen: set[str] = field(default_factory=set)

    def take_new(self, movements: list[Movement]) -> list[Movement]:
        new = sorted((one for one in movements if one.id not in self.seen), key=lambda one: one.day)
        self.seen |= {one.id for one in new}
        self.balance += sum(one.cents for one in new)
        return new

    def withdraw(self, payout: int = 0, fees: int = 0) -> None:
        self.balance, self.paid_out, self.fees = self.balance - payout - fees, self.paid_out + payout, self.fees + fees


@dataclass
class Mollie(Provider):
    """Pays out all that is older than two days, less its fees. A file has one settlement, and the rows that still wait."""

    name = "Stichting Mollie Payments"
    waiting: list[Movement] = field(default_factory=list)

    def settle(self, movements: list[Movement], day: date) -> tuple[list[Row], int, str]:
        """Returns the rows of a file, the payout, and the text of its transfer."""
        movements = self.waiting + self.take_new(movements)
        due, reference = [one for one in movements if (day - one.day).days > 2], f"7654321.{day:%y%m.%d}"
        fees = 29 * len(due)
        if (payout := sum(one.cents for one in due) - fees) <= 0:
            due, fees, payout = [], 0, 0
        self.waiting = [one for one in movements if one not in due]
        self.withdraw(payout, fees)
        rows = [self.to_row(one, reference if one in due else "") for one in movements]
        if due:
            withheld = self.to_row(Movement("", day, -fees, "", ""), reference)
            rows.append(withheld | {"ID": "", "Description": f"Withheld fees MOL-NL-R{day:%Y.%m%d}"})
        return rows, payout, f"REF {reference}"

    @staticmethod
    def to_row(one: Movement, settlement: str) -> Row:
        amount = from_cents(one.cents)
        return {
            "Date": f"{one.day} 12:00:00",
            "Payment method": one.method,
            "Currency": "EUR",
            "Amount": amount,
            "ID": f"{'tr' if one.cents > 0 else 're'}_{one.id}",
            "Description": one.order,
            "Settlement currency": settlement and "EUR",
            "Settlement amount": settlement and amount,
            "Settlement reference": settlement,
        }


@dataclass
class PayPal(Provider):
    """Takes a fee from each charge, and most of its balance is withdrawn in round sums. Each file repeats the earlier ones."""

    name = "PayPal Europe S.a.r.l. et Cie S.C.A"
    rows: list[Row] = field(default_factory=list)

    def settle(self, movements: list[Movement], day: date) -> tuple[list[Row], int, str]:
        """Returns the rows of a file, the payout, and the text of its transfer."""
        for one in self.take_new(movements):
            fee = one.cents * 249 // 10_000 + 35 if one.cents > 0 else 0
            self.add_row(one.day, "Express Checkout Payment" if one.cents > 0 else "Payment Refund", one.cents, fee, one.order)
            self.withdraw(fees=fee)
        if payout := max(0, self.balance * 8 // 10_000 * 1000):
            self.add_row(day, "General Withdrawal", -payout)
            self.withdraw(payout)
        return self.rows, payout, "Withdrawal"

    def charge(self, day: date, kind: str, fee: int) -> None:
        self.add_row(day, kind, -fee)
        self.withdraw(fees=fee)

    def add_row(self, day: date, kind: str, gross: int, fee: int = 0, order: str = "") -> None:
        amounts = {name: f"{from_cents(cents):,}" for name, cents in {"Gross": gross, "Fee": -fee, "Net": gross - fee}.items()}
        row: Row = {"Date": f"{day:%m/%d/%Y}", "Type": kind, "Status": "Completed", "Currency": "EUR", **amounts}
        self.rows.append(row | {"Transaction ID": f"5KJ{len(self.rows):012}AB", "Invoice Number": order})
