package: office
version: 1
kind: system
about: The simulated directory, desk, payables and billing, whose API is the roles themselves.
fills: [directory, service_desk, payables, supplier_desk, billing]
