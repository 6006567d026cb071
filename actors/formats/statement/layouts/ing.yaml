# ING Germany's "Umsatzanzeige", which has only booked rows. The columns and words are those of public importers' samples; no account was used.
bank: ing
known_by: [Buchung, Auftraggeber/Empfänger, Buchungstext, Betrag]
columns:
  date: Buchung
  value_date: [Valuta, Wertstellungsdatum]
  amount: Betrag
  currency: Währung
  balance: Saldo
  name: Auftraggeber/Empfänger
  text: Verwendungszweck
  type: Buchungstext
currency: EUR
dates: day first
decimals: comma
types:
  transfer: [Gutschrift, Gutschrift Echtzeitüberweisung, Gutschrift aus Dauerauftrag, Überweisung]
  return: [Retouren, Rücklastschrift, Storno]
  other: [Gehalt/Rente, Abschluss, Entgelt, Zinsertrag, Wertpapiergutschrift]
