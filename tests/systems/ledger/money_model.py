"""A bookkeeper's double entries for what happens to the money of orders. It knows nothing of Syncline or of any ERP."""

from collections import Counter


class Model:
    """Each public method is a kind of event. Debits are positive, and amounts are with tax."""

    def __init__(self, rate):
        self.rate, self.balances, self.events = rate, Counter(), Counter()

    def _post(self, event, **debits):
        assert sum(debits.values()) == 0, (event, debits)
        self.events[event] += 1
        self.balances.update(debits)

    def _split(self, amount, account):
        tax = amount * self.rate / (100 + self.rate)
        assert tax == round(tax, 2), "the model does not round"
        return {account: amount - tax, "tax": tax}

    def sell(self, amount):
        self._post("sale", receivables=amount, **self._split(-amount, "sales"))

    def credit(self, amount):
        self._post("credit", receivables=-amount, **self._split(amount, "sales"))

    def receive(self, event, amount, account):
        """The customer pays, or with a minus gets money back."""
        self._post(event, receivables=-amount, **{account: amount})

    def write_off(self, event, amount):
        """With a minus, the debt turns out to be good."""
        self._post(event, receivables=-amount, **self._split(amount, "bad_debts"))

    def dispute(self, event, amount, account):
        """The provider holds the amount back, or with a minus releases it."""
        self._post(event, disputes=amount, **{account: -amount})

    def lose_dispute(self, event, amount):
        self._post(event, disputes=-amount, **self._split(amount, "sales"))

    def pay_out(self, event, amount, fees, account):
        self._post(event, bank=amount, fees=fees, **{account: -amount - fees})

    def convert(self, valued, converted, account):
        """The provider has given `converted` for foreign money that the books have as `valued`."""
        loss = valued - converted
        self._post("exchange loss" if loss > 0 else "exchange gain", exchange=loss, **{account: -loss})
