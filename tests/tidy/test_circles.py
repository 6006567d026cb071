"""Refuses new circles between the source files of a crate. Cargo refuses those between crates.

A file depends on each file that defines something which it names by a path. A module may use the modules inside it, and they may
use it, so only the way up counts. circles.txt lists the sets of files that depend on each other today.
"""

import re
import unittest
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
USE = re.compile(r"\buse ([\w:{},*\s]+);")


def expand(tree):
    """Yields the name and the path of each leaf of a `use` declaration."""
    prefixes, path, alias = [[]], [], None
    for token in re.findall(r"\bas \w+|\w+|[{},*]", tree + ","):
        if token == "{":
            prefixes.append(prefixes[-1] + path)
            path = []
        elif token in ",}":
            if path:
                whole = prefixes[-1] + (path if path != ["self"] else [])
                yield alias or whole[-1], whole
            if token == "}":
                prefixes.pop()
            path, alias = [], None
        elif token.startswith("as "):
            alias = token[3:]
        else:
            path.append(token)


def find_circles(texts):
    """Returns the sets of modules that reach each other. `texts` has the source of each module, by its path as a tuple."""
    texts = {module: re.sub(r"//.*", "", text.partition("#[cfg(test)]\nmod tests {")[0]) for module, text in texts.items()}
    leaves = {module: [leaf for tree in USE.findall(text) for leaf in expand(tree)] for module, text in texts.items()}

    def resolve(module, path, depth=0):
        for at, name in enumerate(path):
            if name in ("crate", "super", "self"):
                module = {"crate": (), "super": module[:-1], "self": module}[name]
            elif (*module, name) in texts:
                module = (*module, name)
            elif depth < 8 and (imported := dict(leaves[module]).get(name)):
                return resolve(module, imported + path[at + 1 :], depth + 1)
            else:
                return module if at else None
        return module

    reaches = {}
    for module, text in texts.items():
        paths = [path for _, path in leaves[module]] + [
            path.split("::") for path in set(re.findall(r"\b\w+(?:::\w+)+", USE.sub("", text)))
        ]
        used = {resolve(module, path) for path in paths} - {None}
        reaches[module] = {other for other in used if other[: len(module)] != module}
    for via in reaches:
        for reached in reaches.values():
            if via in reached:
                reached |= reaches[via]
    return {frozenset(other for other in reaches[module] if module in reaches[other]) for module in reaches} - {frozenset()}


def read_modules(folder, module=()):
    inner = folder.joinpath(*module, "mod.rs" if module else "lib.rs")
    text = (inner if inner.exists() else inner.parent.with_suffix(".rs")).read_text()
    texts = {module: text}
    for name in re.findall(r"(?<!#\[cfg\(test\)\]\n)^(?:pub\S* )?mod (\w+);", text, re.M):
        texts.update(read_modules(folder, (*module, name)))
    return texts


def list_circles():
    return sorted(
        f"{library.parent.relative_to(ROOT)}: {' '.join(sorted('/'.join(module) for module in circle))}"
        for top in ("actors", "src")
        for library in (ROOT / top).rglob("lib.rs")
        for circle in find_circles(read_modules(library.parent))
    )


class Circles(unittest.TestCase):
    maxDiff = None

    def test_there_is_no_new_circle(self):
        known = [line for line in Path(__file__).with_name("circles.txt").read_text().splitlines() if not line.startswith("#")]
        fix = "move what these files share into a file of its own; if you have opened a circle, shorten tests/tidy/circles.txt"
        self.assertEqual("\n".join(known), "\n".join(list_circles()), fix)

    def test_a_circle_is_found_through_a_list_a_path_and_a_reexport(self):
        texts = {(): "pub use a::A as First;", ("a",): "use crate::{b::{self, B}};", ("b",): "super::c::run()", ("c",): ""}
        self.assertEqual(find_circles(texts), set())
        self.assertEqual(find_circles({**texts, ("c",): "use super::First;"}), {frozenset([("a",), ("b",), ("c",)])})

    def test_a_module_and_its_parts_are_no_circle(self):
        self.assertEqual(find_circles({(): "", ("a",): "use b::B;", ("a", "b"): "use super::A;"}), set())
