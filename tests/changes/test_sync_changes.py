"""A CRM with 20 linked customers changes its answers. Its mapping reads `default(row.phone, null)`."""

import pytest
from alterations import Alteration, keep, leave_out_empty
from firm import build_customer

MAPPING = "expressions/crm.yaml"
RENAMED = Alteration("renamed", "phone", "telephone")
DROPPED = Alteration("dropped", "phone")
anywhere = pytest.mark.parametrize("firm", ["one_node", "three_nodes"], indirect=True)


def list_phones(count=20):
    return {str(number): build_customer(number)["phone"] for number in range(1, count + 1)}


def rename_firms(system, *numbers):
    for number in numbers:
        system.save(str(number), name=f"Firm {number} Ltd")


def wait_for_names(firm, *numbers):
    def is_everywhere():
        return all(one.rows[str(number)]["name"].endswith("Ltd") for one in (firm.crm, firm.erp) for number in numbers)

    firm.wait_for(is_everywhere, "the new names")


def empty_phones(firm, *numbers):
    for number in numbers:
        firm.crm.save(str(number), phone=None)
    firm.wait_for(lambda: not any(firm.erp.rows[str(number)]["phone"] for number in numbers), "the emptied phones")


def start_held(firm, alteration=RENAMED):
    """Returns the exception for a change that edits of three customers have shown."""
    firm.start(20)
    firm.crm.alter = alteration
    rename_firms(firm.crm, 1, 2, 3)
    return firm.wait_for_change("CRM has changed", "`phone` is missing")


@anywhere
def test_a_renamed_member_erases_nothing_and_the_fix_releases_everything(firm):
    firm.start(20)
    firm.crm.alter = RENAMED
    firm.node.tell("sync", "compare", "customer", "--no-wait")
    exception = firm.wait_for_change("CRM has changed", "`phone`", "`telephone`", firm.locate(MAPPING, "row.phone"))
    assert exception["owner"] == "sales"
    shown = " ".join(firm.node.tell("drift").split())
    assert "phone" in shown and "telephone" in shown and "match their schema" not in shown

    rename_firms(firm.crm, 1, 2)
    rename_firms(firm.erp, 3)
    firm.place("shop", 3)
    firm.place("market", 3)
    firm.wait_for_bookings()
    assert firm.erp.list_values("phone") == list_phones()
    assert firm.wait_for_change()["entity"] == exception["entity"]

    firm.deploy(MAPPING, r"row\.phone", "row.telephone")
    wait_for_names(firm, 1, 2, 3)
    firm.wait_for_calm()
    assert firm.erp.list_values("phone") == firm.crm.list_values("phone") == list_phones()
    empty_phones(firm, 1)
    assert firm.erp.list_values("phone") == list_phones() | {"1": None}
    assert firm.list_summaries() == []


@pytest.mark.parametrize(
    ("alteration", "fix"),
    [(Alteration("nested", "phone", "contact"), "contact.phone"), (Alteration("renamed", "phone", "tel"), "tel")],
    ids=str,
)
def test_the_exception_names_a_successor_that_is_nested_or_has_another_name(firm, alteration, fix):
    start_held(firm, alteration)
    firm.wait_for_change(f"probably `{fix}`")
    firm.deploy(MAPPING, r"row\.phone", f"row.{fix}")
    wait_for_names(firm, 1, 2, 3)
    firm.wait_for_calm()
    assert firm.erp.list_values("phone") == list_phones()


def test_the_values_stay_if_a_dropped_member_is_removed_from_the_mapping(firm):
    start_held(firm, DROPPED)
    firm.deploy(MAPPING, r",\s+'phone': default\(row.phone, null\)", "")
    wait_for_names(firm, 1, 2, 3)
    firm.wait_for_calm()
    assert firm.erp.list_values("phone") == list_phones()


def test_a_deployment_that_misspells_the_new_name_erases_nothing(firm):
    start_held(firm)
    firm.deploy(MAPPING, r"row\.phone", "row.telefone")
    firm.wait_for(lambda: "telefone" in str(firm.list_summaries()) or firm.erp.writes, "word of the misspelt member")
    assert firm.erp.list_values("phone") == list_phones()
    firm.deploy(MAPPING, "telefone", "telephone")
    wait_for_names(firm, 1, 2, 3)
    firm.wait_for_calm()
    assert firm.erp.list_values("phone") == list_phones()


def test_everything_goes_on_when_the_vendor_takes_the_change_back(firm):
    start_held(firm)
    firm.crm.alter = keep
    wait_for_names(firm, 1, 2, 3)
    firm.wait_for_calm()
    assert firm.erp.list_values("phone") == list_phones()


@anywhere
def test_a_change_stays_held_across_a_restart_and_a_kill(firm):
    exception = start_held(firm)
    for at, interrupt in enumerate((firm.restart, firm.node.kill_and_restart)):
        interrupt()
        rename_firms(firm.crm, 4 + at)
        firm.place("market")
        firm.wait_for_bookings()
        firm.wait_for(firm.list_drift, "the change to be listed")
        assert firm.wait_for_change("`telephone`")["entity"] == exception["entity"]
    firm.deploy(MAPPING, r"row\.phone", "row.telephone")
    wait_for_names(firm, 1, 2, 3, 4, 5)
    firm.wait_for_calm()
    assert firm.erp.list_values("phone") == list_phones()
    assert len(firm.node.read("entities/syncline_change")["items"]) == 1


@pytest.mark.parametrize("how", ["stopped", "killed"])
def test_a_member_that_vanishes_while_the_node_is_down_erases_nothing(firm, how):
    """A node that is killed so early has stored no shapes, like one of an earlier release."""
    firm.start(20)
    firm.node.stop() if how == "stopped" else firm.node.kill()
    firm.crm.alter = RENAMED
    rename_firms(firm.crm, 1, 2, 3)
    firm.node.start()
    firm.wait_for(lambda: firm.list_summaries() or firm.erp.writes, "an exception")
    assert firm.erp.list_values("phone") == list_phones()
    firm.wait_for_change("`phone` is missing")


@anywhere
@pytest.mark.parametrize("form", [keep, leave_out_empty], ids=["as_null", "as_absent"])
def test_phones_that_somebody_emptied_travel_without_an_exception(firm, form):
    firm.crm.alter = form
    firm.start(20)
    empty_phones(firm, 7)
    empty_phones(firm, *range(10, 18))
    assert [number for number, phone in firm.erp.list_values("phone").items() if not phone] == ["7", *map(str, range(10, 18))]
    firm.wait_for_calm()
    firm.assert_no_exception_ever()


def test_a_phone_emptied_in_the_erp_is_written_once_to_a_system_that_leaves_empty_members_out(firm):
    """A second write would carry a stale revision, which a system such as QuickBooks refuses."""
    firm.crm.alter = leave_out_empty
    firm.start(20)
    rename_firms(firm.erp, 1, 2, 3, 4)
    wait_for_names(firm, 1, 2, 3, 4)
    firm.erp.save("7", phone=None)
    firm.wait_for(lambda: not firm.crm.rows["7"]["phone"], "the emptied phone")
    firm.wait_for_rest()
    assert firm.crm.log.count("7") == 1
    firm.assert_no_exception_ever()


def test_emptied_phones_travel_also_if_they_are_those_of_the_first_records(firm):
    firm.crm.alter = leave_out_empty
    firm.start(20)
    empty_phones(firm, 1, 2, 10, 11, 12, 13)
    firm.assert_no_exception_ever()


def test_the_only_phone_can_be_emptied_in_a_system_that_leaves_empty_members_out(firm):
    for number in range(2, 21):
        for system in (firm.crm, firm.erp):
            system.rows[str(number)] = build_customer(number) | {"id": str(number), "version": "0", "phone": None}
    firm.crm.alter = leave_out_empty
    firm.start(20)
    empty_phones(firm, 1)
    firm.assert_no_exception_ever()


@pytest.mark.parametrize("alteration", [RENAMED, DROPPED], ids=str)
def test_a_member_that_half_of_the_records_lack_is_not_erased_when_it_vanishes(firm, alteration):
    for number in range(2, 21, 2):
        for system in (firm.crm, firm.erp):
            system.rows[str(number)] = build_customer(number) | {"id": str(number), "version": "0", "phone": None}
    firm.crm.alter = leave_out_empty
    firm.start(20)
    firm.crm.alter = lambda row: alteration(leave_out_empty(row))
    rename_firms(firm.crm, 1, 2, 3)
    firm.wait_for_change("`phone` is missing")
    assert [write for write in firm.erp.writes if write[1] == "phone"] == []


@anywhere
def test_accepting_a_dropped_member_clears_its_field(firm):
    firm.accept(start_held(firm, DROPPED))
    wait_for_names(firm, 1, 2, 3)
    firm.wait_for_calm()
    firm.restart()
    rename_firms(firm.crm, 4)
    wait_for_names(firm, 4)
    assert firm.erp.list_values("phone") == list_phones() | dict.fromkeys("1234")
    assert len(firm.node.read("entities/syncline_change")["items"]) == 1


@pytest.mark.parametrize("free", ["[phone]", "all"])
def test_a_member_under_may_change_is_not_watched(firm, free):
    firm.node.edit("connectors/crm.yaml", "^timeout:", f"may_change: {free}\ntimeout:")
    firm.start(20)
    firm.crm.alter = RENAMED
    rename_firms(firm.crm, 1, 2, 3, 4)
    wait_for_names(firm, 1, 2, 3, 4)
    assert firm.erp.list_values("phone") == list_phones() | dict.fromkeys("1234")
    firm.assert_no_exception_ever()


def test_may_change_frees_only_its_members_and_releases_what_is_held(firm):
    firm.node.edit("connectors/crm.yaml", "^timeout:", "may_change: [fax, one]\ntimeout:")
    start_held(firm)
    assert firm.erp.writes == []
    firm.deploy("connectors/crm.yaml", "fax, one", "phone")
    wait_for_names(firm, 1, 2, 3)
    firm.wait_for_calm()


def test_a_member_that_stays_as_null_beside_its_successor_erases_nothing(firm):
    firm.start(20)
    firm.crm.alter = Alteration("retired", "phone", "phone_number")
    rename_firms(firm.crm, 1, 2, 3)
    firm.wait_for_change("`phone` is empty; it is probably `phone_number` now")
    firm.deploy(MAPPING, r"row\.phone", "row.phone_number")
    wait_for_names(firm, 1, 2, 3)
    assert firm.erp.list_values("phone") == list_phones()
    firm.wait_for_calm()
    empty_phones(firm, 4)


def test_a_new_value_in_place_of_a_named_one_erases_nothing(firm):
    """Most customers take the mapping's last branch, and one has another named value."""
    phone = "row.line == 'desk' ? '+49 40 1' : row.line == 'hall' ? '+49 40 2' : null"
    file = firm.node.integration / MAPPING
    file.write_text(file.read_text().replace("default(row.phone, null)", phone))
    for number, line in enumerate(["hall", *["desk"] * 4, *["none"] * 15], 1):
        phone = {"desk": "+49 40 1", "hall": "+49 40 2"}.get(line)
        for system in (firm.crm, firm.erp):
            system.rows[str(number)] = (
                {"id": str(number), "version": "0", "line": line} | build_customer(number) | {"phone": phone}
            )
    firm.start(20)
    firm.crm.alter = Alteration("revalued", "line", "office", "desk")
    rename_firms(firm.crm, 2)
    firm.wait_for_change("`line` has the new value `office`")
    rename_firms(firm.crm, 7)
    wait_for_names(firm, 7)
    assert [write for write in firm.erp.writes if write[1] == "phone"] == []


def test_a_change_back_travels_from_a_system_without_a_time_of_change(firm):
    file = firm.node.integration / MAPPING
    file.write_text(file.read_text().replace("row.version", "null"))
    firm.start(2)
    for name in ("Alpha", "Beta", "Alpha", "Beta"):
        firm.crm.save("1", name=name)
        firm.wait_for(lambda name=name: firm.erp.rows["1"]["name"] == name, f"the name {name}")
    firm.assert_no_exception_ever()


def test_an_edit_that_takes_a_write_back_between_two_polls_travels(firm):
    file = firm.node.integration / MAPPING
    file.write_text(file.read_text().replace("row.version", "null"))
    firm.start(2)
    firm.crm.save("1", name="Alpha")
    firm.wait_for(lambda: firm.erp.rows["1"]["name"] == "Alpha", "the first name")
    firm.wait_for_rest()
    firm.crm.is_listing = False
    firm.erp.save("1", name="Beta")
    firm.wait_for(lambda: firm.crm.rows["1"]["name"] == "Beta", "the write")
    firm.wait_for_rest()
    firm.crm.save("1", name="Alpha")
    firm.crm.is_listing = True
    firm.wait_for(lambda: firm.erp.rows["1"]["name"] == "Alpha", "the name that was taken back")
