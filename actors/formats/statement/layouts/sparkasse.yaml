# The Sparkassen's exports "CSV-CAMT" and "CSV-MT940". The columns and words are those of public importers' samples; no account was used.
bank: sparkasse
known_by: [Auftragskonto, Buchungstag, Buchungstext, Verwendungszweck, Betrag]
columns:
  account: Auftragskonto
  date: Buchungstag
  value_date: Valutadatum
  amount: Betrag
  currency: Waehrung
  name: Beguenstigter/Zahlungspflichtiger
  party_account: [Kontonummer/IBAN, Kontonummer]
  text: Verwendungszweck
  reference: Kundenreferenz (End-to-End)
  status: Info
  type: Buchungstext
currency: EUR
dates: day first
decimals: comma
statuses: {booked: [Umsatz gebucht], pending: [Umsatz vorgemerkt]}
types:
  transfer: [GUTSCHRIFT, GUTSCHR. UEBERWEISUNG, GUTSCHRIFT UEBERWEISUNG, UEBERWEISUNGSGUTSCHRIFT, ECHTZEIT-GUTSCHRIFT, SEPA-GUTSCHRIFT,
             GUTSCHR. UEBERW. DAUERAUFTR, GUTSCHRIFT UEBERWEISUNG DAUERAUFTRAG, EINZUG LASTSCHRIFT, UEBERWEISUNG]
  return: [RUECKLASTSCHRIFT, LS RUECKBELASTUNG, RUECKUEBERWEISUNG, WIEDERGUTSCHRIFT, RETOURE, STORNO]
  other: [ABSCHLUSS, ENTGELTABSCHLUSS, ZINSEN, UEBERTRAG, KARTENZAHLUNG, BARGELDAUSZAHLUNG]
