"""The checks of the scenarios notice each fault that they look for."""

import pytest

from kit import Node
from kit.tally import ENV, check_output, check_tallies, make_message, write_tally
from kit.webhooks import send_webhook

FAULTS = {
    "dropped": ([1, 2, 4], "lost"),
    "last-dropped": ([1, 2, 3], "lost"),
    "doubled": ([1, 2, 2, 3, 4], "applied twice"),
    "dropped-and-doubled": ([1, 1, 4, 4], "lost and applied twice"),
    "swapped": ([1, 3, 2, 4], "out of order"),
    "first-swapped": ([2, 1, 3, 4], "out of order"),
}


@pytest.fixture(scope="module")
def node(module_folder):
    return Node(module_folder, write_tally(module_folder), ENV).start()


def send_under_new_ids(node, key, numbers):
    for position, n in enumerate(numbers):
        send_webhook(node, make_message(key, n) | {"id": f"{key}.{position}"})


@pytest.mark.parametrize("fault", FAULTS)
def test_a_fault_on_the_way_in_is_noticed(node, fault):
    numbers, complaint = FAULTS[fault]
    send_under_new_ids(node, fault, numbers)
    with pytest.raises(AssertionError, match=f"^{complaint}:"):
        check_tallies(node, {fault: 4})


def test_a_redelivery_is_no_fault(node):
    for n in [1, 2, 1, 2, 3]:
        send_webhook(node, make_message("again", n))
    check_tallies(node, {"again": 3})


def test_a_repeat_does_not_hide_a_swap(node):
    for n in [1, 3, 2, 3]:
        send_webhook(node, make_message("hidden", n))
    with pytest.raises(AssertionError, match="^out of order"):
        check_tallies(node, {"hidden": 3})
    check_tallies(node, {"hidden": 3}, keeps_order=False)


@pytest.mark.parametrize(
    ("output", "complaint"),
    [("a1 c3", "lost"), ("a1 c3 b2 c3", "out of order"), ("a1 b2 x2 c3", "another id"), ("a1 b2 b3", "one id for two")],
)
def test_a_fault_on_the_way_out_is_noticed(output, complaint):
    with pytest.raises(AssertionError, match=complaint):
        check_output([(word[0], {"key": "k", "n": word[1]}) for word in output.split()], {"k": 3})
