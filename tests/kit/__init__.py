"""Code that all Python tests and benchmarks share."""
