# DKB's export until 2023. The columns and words are those of public importers' samples; no account was used.
bank: dkb_2022
account: dkb
known_by: [Buchungstag, Wertstellung, Buchungstext, Auftraggeber / Begünstigter, Betrag (EUR)]
columns:
  date: Buchungstag
  value_date: Wertstellung
  amount: Betrag (EUR)
  name: Auftraggeber / Begünstigter
  party_account: Kontonummer
  text: Verwendungszweck
  reference: Kundenreferenz
  type: Buchungstext
currency: EUR
dates: day first
decimals: comma
types: {transfer: [Gutschrift, Überweisung, Dauerauftrag], return: [Rücklastschrift, Storno], other: [Abschluss, Umbuchung, Kartenzahlung]}
