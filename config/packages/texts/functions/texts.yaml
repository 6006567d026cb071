# Texts as other systems write them.

functions:
  # The key of an entity that is named by another system's number.
  to_key:
    takes: {number: text}
    returns: text
    is: "regex.replace(number.trim().replace('#', ''), '[^A-Za-z0-9_.-]+', '-')"
    examples:
      - {number: " #INV/2026/1", is: INV-2026-1}

  # Text without blanks around it; null if nothing is left, or if it is no text. Some systems write `false` for "empty".
  or_null:
    takes: {text?: any}
    returns?: text
    is: "type(text) == string && text.trim() != '' ? text.trim() : null"
    examples:
      - {text: " Acme ", is: Acme}
      - {text: " ", is: null}
      - {text: false, is: null}
