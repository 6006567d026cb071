"""Writes integrations into folders."""

import json

import yaml

OWNER = {"team": "tests", "escalate": "#tests"}


def write_files(folder, files):
    """Writes {path: content} and returns the folder. Content is text, bytes, or a value for JSON or YAML."""
    for name, content in files.items():
        if not isinstance(content, (str, bytes)):
            is_yaml = name.endswith(".yaml")
            content = yaml.safe_dump(json.loads(json.dumps(content)), sort_keys=False, width=1000) if is_yaml else json.dumps(content)
        (folder / name).parent.mkdir(parents=True, exist_ok=True)
        (folder / name).write_bytes(content if isinstance(content, bytes) else content.encode())
    return folder


def write_integration(folder, files):
    """Writes an integration into `folder`/config, and returns that path."""
    return write_files(folder / "config", files)


def read_section(section):
    """Returns a dict for a dict, for YAML text, and for None."""
    return yaml.safe_load(section) if isinstance(section, str) else section or {}
