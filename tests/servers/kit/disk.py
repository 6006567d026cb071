"""A disk for a node that can run full."""

import contextlib
import errno
import resource

from .processes import run


@contextlib.contextmanager
def mount_small_disk(node):
    """Puts the node's data on a tmpfs, if this user may mount one."""
    is_mounted = run("mount", "-t", "tmpfs", "-o", "size=512m", "syncline-test", node.data, check=False).returncode == 0
    try:
        yield
    finally:
        node.kill()
        if is_mounted:
            run("umount", "--lazy", node.data)


@contextlib.contextmanager
def fill_disk(node):
    """Makes the node's writes fail within a `with` block: by filling its tmpfs, or else by a limit on the size of files."""
    if not node.data.is_mount():
        old = resource.prlimit(node.process.pid, resource.RLIMIT_FSIZE)
        resource.prlimit(node.process.pid, resource.RLIMIT_FSIZE, (0, old[1]))
        try:
            yield
        finally:
            if node.process:
                resource.prlimit(node.process.pid, resource.RLIMIT_FSIZE, old)
        return
    filler = node.data / "filler"
    try:
        with filler.open("wb", buffering=0) as file:
            try:
                while True:
                    file.write(bytes(1 << 20))
            except OSError as error:
                assert error.errno == errno.ENOSPC, error
        yield
    finally:
        filler.unlink()
