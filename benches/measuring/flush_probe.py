"""Times flushes beside a load, to tell the disk's stalls from the node's.

The probe shares the disk and the cores with the node, so a stall that the node's own writes cause counts too.
"""

import os
import tempfile
import threading
import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import Any, Self

PAGE_BYTES = 4096
PAUSE_SECONDS = 0.005
STALL_MS = 25
# Messages that queue during a stall also delay those that are due just after it.
RECOVERY_SECONDS = 0.5


class FlushProbe:
    """Overwrites and flushes one page of a file in `folder`, again and again. Put the `with` around one run of the generator."""

    def __init__(self, folder: Path) -> None:
        self.slowest_ms = 0.0
        self._folder = folder
        self._stalls: list[tuple[float, float]] = []
        self._stop = threading.Event()
        self._thread = ThreadPoolExecutor(1)

    def __enter__(self) -> Self:
        self._began = time.monotonic()
        self._flushing = self._thread.submit(self._flush_until_stopped)
        return self

    def __exit__(self, *_: object) -> None:
        self._ended = time.monotonic()
        self._stop.set()
        self._thread.shutdown()
        self._flushing.result()

    def _flush_until_stopped(self) -> None:
        page = os.urandom(PAGE_BYTES)
        with tempfile.NamedTemporaryFile(dir=self._folder, buffering=0) as file:
            file.write(page)
            os.fsync(file.fileno())  # Not timed: it allocates the page.
            while not self._stop.wait(PAUSE_SECONDS):
                began = time.monotonic()
                os.pwrite(file.fileno(), page, 0)
                os.fdatasync(file.fileno())
                ended = time.monotonic()
                took_ms = (ended - began) * 1000
                self.slowest_ms = max(self.slowest_ms, took_ms)
                if took_ms > STALL_MS:
                    self._stalls.append((began, ended))

    def list_calm_seconds(self, report: dict[str, Any], warm_up_seconds: float = 0) -> list[dict[str, Any]]:
        """Returns the seconds of a generator's series that no stall can have touched. Call it after the `with`."""
        # A report does not say when its series began, but that was between these two times.
        earliest, latest = self._began + warm_up_seconds, self._ended - report["elapsed_s"]

        def is_stalled(second: int) -> bool:
            return any(
                began < latest + second + 1 and ended + RECOVERY_SECONDS > earliest + second for began, ended in self._stalls
            )

        return [one for one in report["series"] if not is_stalled(one["second"])]
