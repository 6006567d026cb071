# PayPal's activity download in German. The columns and words are those of public importers' samples; no account was used.
bank: paypal_de
account: paypal
known_by: [Datum, Name, Typ, Status, Währung, Brutto, Gebühr, Netto]
columns:
  id: Transaktionscode
  date: Datum
  amount: Brutto
  net: Netto
  currency: Währung
  balance: Guthaben
  name: Name
  text: [Rechnungsnummer, Betreff, Hinweis, Artikelbezeichnung]
  direction: Auswirkung auf Guthaben
  status: Status
  type: Typ
dates: day first
decimals: comma
directions: {credit: [Haben], debit: [Soll], none: [Memo]}
statuses: {booked: [Abgeschlossen], pending: [Ausstehend, Offen], failed: [Storniert, Abgelehnt, Fehlgeschlagen]}
types:
  transfer: [Zahlung, Zahlung erhalten, Allgemeine Zahlung, Handyzahlung, Website-Zahlung, PayPal Express-Zahlung, Abonnementzahlung,
             Zahlung im Einzugsverfahren mit Zahlungsrechnung]
  return: [Rückbuchung]
  other: [Allgemeine Abbuchung, Allgemeine Währungsumrechnung, Bankgutschrift auf PayPal-Konto]
