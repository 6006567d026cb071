"""Tests that scripts/touched.py chooses the right tests in this workspace."""

import contextlib
import io
import sys
import unittest
from fnmatch import fnmatch
from pathlib import Path

sys.path.insert(0, str(Path(__file__).parents[2] / "scripts"))
import touched  # noqa: E402

PACKAGES, MODULES = touched.read_packages(), touched.read_modules()


def select(*paths):
    selection = touched.select(paths, PACKAGES, MODULES)
    return selection.packages, selection.modules


class Quick(unittest.TestCase):
    def test_a_file_selects_the_innermost_crate(self):
        self.assertEqual(select("src/console/pages.rs"), ({"syncline-console"}, set()))
        self.assertEqual(select("actors/expr/lib.rs"), ({"syncline-expr"}, set()))
        self.assertEqual(select("src/cli/init.rs"), ({"syncline"}, set()))

    def test_a_crate_brings_the_packages_that_test_it(self):
        self.assertEqual(select("src/host/entity.rs")[0], {"syncline-host", "syncline-simulation"})

    def test_a_test_of_the_whole_program_selects_only_its_module(self):
        self.assertEqual(select("tests/node/inbox.rs", "tests/cli.rs"), (set(), {("slow", "node"), ("fast", "cli")}))

    def test_files_that_tests_read_select_their_readers(self):
        self.assertIn("syncline-integration", select("config/connectors/erp.yaml")[0])
        self.assertIn(("fast", "docs"), select("docs/api.md")[1])
        self.assertEqual(select("LICENSE"), (set(), set()))

    def test_one_crate_builds_only_its_own_tests(self):
        self.assertEqual(
            touched.build_arguments(touched.Selection({"syncline-console"}), PACKAGES)[:-1],
            ["--package=syncline-console", "--package=syncline-features", "--lib", "--test=console"],
        )


class Groups(unittest.TestCase):
    def test_every_group_has_its_turn(self):
        turns = [touched.choose_groups([], turn) for turn in range(len(touched.GROUPS))]
        self.assertEqual(turns, [[group] for group in touched.GROUPS])

    def test_a_changed_path_adds_its_group(self):
        self.assertEqual(touched.choose_groups(["src/console/console.css"], 0), ["leases", "browser"])

    def test_a_group_that_does_not_fit_into_the_time_is_named(self):
        paths = ["src/protocols/lib.rs", "tests/systems/a.py", "tests/systems/b.py"]
        with contextlib.redirect_stderr(io.StringIO()) as said:
            self.assertEqual(touched.choose_groups(paths, 0), ["leases", "systems"])
        self.assertIn("HEAVY=servers", said.getvalue())


class Tables(unittest.TestCase):
    def test_every_pattern_matches_a_file(self):
        """After a move, a stale pattern would silently stop choosing its tests."""
        files = touched.list_paths("ls-files")
        patterns = [*touched.READERS, *touched.ROOT_TESTS, *(p for group in touched.GROUPS.values() for p in group)]
        self.assertEqual([pattern for pattern in patterns if not any(fnmatch(file, pattern) for file in files)], [])

    def test_every_name_exists(self):
        names = {name for table in (touched.READERS, touched.ALSO) for names in table.values() for name in names}
        self.assertLessEqual(names | set(touched.ALSO), set(PACKAGES))
        self.assertLessEqual({name for names in touched.ROOT_TESTS.values() for name in names}, {name for _, name in MODULES})
