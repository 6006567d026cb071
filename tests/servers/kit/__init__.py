"""Everything that tests against real servers share. See ../README.md."""

from .integration import OWNER, write_files, write_integration
from .nodes import SYNCLINE, Cluster, Node
from .processes import ROOT, Server, find_program, free_port, make_folder, report_missing, require_module, run, wait_for, wait_for_port
from .system import System

__all__ = [
    "OWNER", "ROOT", "SYNCLINE", "Cluster", "Node", "Server", "System", "find_program", "free_port", "make_folder",
    "report_missing", "require_module", "run", "wait_for", "wait_for_port", "write_files", "write_integration",
]  # fmt: skip
