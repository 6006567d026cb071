"""Makes the program's record of the files that release 9902ab9d copied: `python3 -m tests.releases.copies`."""

import gzip
import json
from pathlib import Path

from tests.releases.driver import unpack_shared

FROZEN = Path(__file__).parents[2] / "src/shipped/9902ab9d.json.gz"


def read_released() -> dict[str, str]:
    """Returns the systems, templates and vendors of that commit's `config/`, with its links followed."""
    config = unpack_shared(Path(__file__).with_name("9902ab9d") / "config.tar.xz") / "config"
    files = [file for pattern in ("systems/*/**/*", "templates/**/*", "vendors/*.yaml") for file in config.glob(pattern)]
    # Files of one name are alike, and compress better side by side.
    files.sort(key=lambda file: (file.name, file))
    return {str(file.relative_to(config)): file.read_text(encoding="utf-8") for file in files if file.is_file()}


if __name__ == "__main__":
    FROZEN.write_bytes(gzip.compress(json.dumps(read_released()).encode(), mtime=0))
