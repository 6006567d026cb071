"""Plays a year of a shop on a cluster, for `scripts/year`. docs/operating/sizing.md has the method and the results."""
