# The system that spreads revenue over the months of a service. Without this role, an invoice is revenue on its day.

role: revenue

operations:
  # Defers these lines of the invoice that has this reference, and of its credit notes and recoveries, unless they are.
  # Counts those that are not posted yet.
  defer_revenue:
    input: {reference: text, lines: [deferred_line]}
    returns: {missing: number}
