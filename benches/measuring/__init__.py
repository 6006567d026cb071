"""Measurements of whole nodes. The commands in scripts/ start them."""
