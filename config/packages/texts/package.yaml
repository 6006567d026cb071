package: texts
version: 1
kind: library
about: Keys and empty values, for all packages that read other systems.
changes:
  - {version: 1, note: The first version.}
