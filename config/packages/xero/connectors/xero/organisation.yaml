# Reads the organisation, for the tie-out and for the checks of order to cash and of the item sync.

extends: xero

operations:
  read_currency:
    method: GET
    path: /api.xro/2.0/Organisation
    receives: xero_answer
    result: {currency: "body.Organisations[0].BaseCurrency", country?: "default(body.Organisations[0].CountryCode, null)"}
