# Ids and times of NetSuite.

expressions:
  # NetSuite allows few characters in an external id, and ignores their case.
  netsuite_external_id(key): "'syncline-' + sha256(key).substring(0, 32)"

  netsuite_read_time(text): "parse_time(text, '%Y-%m-%d %H:%M:%S')"
