"""One module for each kind of server. See ../README.md."""
