"""Makes `tests` a regular package, so that an installed library with a `tests` folder cannot hide it."""
