"""Benchmarks, their integrations and their results."""
