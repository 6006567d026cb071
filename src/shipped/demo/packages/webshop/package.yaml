package: webshop
version: 1
kind: system
about: The simulated shop, which reports its orders in Syncline's own shape.
