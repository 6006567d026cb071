"""Changes the answers and webhooks of the shipped systems, one after the other. trials.py says how.

CHANGE_SEED=17 repeats a run, CHANGES=5 tries more members, and CHANGE='phone dropped' only such changes. `-s` shows each verdict.
"""

from functools import partial

import order_scenes
import other_scenes
import pytest
from erps import ERPS
from sync_scenes import RealSync, Sync
from test_sync import FAKES
from trials import CHANGES

SCENES = {
    f"{system}-{kind}s": partial(Sync if system in FAKES else RealSync, package=system, kind=kind)
    for system in (*FAKES, "tryton", "odoo", "vendure")
    for kind in ("customer", "item")
    if (system, kind) != ("mollie", "item")
}
SCENES |= {
    "shopify-orders": partial(order_scenes.Shopify, package="shopify"),
    "shopify-webhooks": partial(order_scenes.ShopifyWebhooks, package="shopify"),
    "woocommerce-orders": partial(order_scenes.WooCommerce, package="woocommerce"),
    "hubspot-orders": partial(order_scenes.HubSpot, package="hubspot"),
    "salesforce-orders": partial(order_scenes.Salesforce, package="salesforce"),
    "stripe-webhooks": partial(order_scenes.Stripe, package="stripe"),
    "stripe-billing": partial(order_scenes.StripeBilling, package="stripe"),
    "vendure-orders": partial(order_scenes.Vendure, package="vendure"),
    "avalara-taxes": partial(order_scenes.Salesforce, package="avalara"),
}
SCENES |= {f"{erp}-bookings": partial(order_scenes.Bookings, package=erp) for erp in ERPS if erp != "simulated"}
SCENES |= {f"{system}-employees": partial(other_scenes.Employees, package=system) for system in ("personio", "scim")}
SCENES["coupa-bills"] = partial(other_scenes.Bills, package="coupa")
SCENES |= {f"{system}-recorded": partial(other_scenes.PackageCall, package=system) for system in other_scenes.CASES}
SCENES |= {f"{system}-recorded": partial(other_scenes.VendorCall, package=system) for system in other_scenes.VENDORS}


@pytest.mark.long
@pytest.mark.parametrize("name", SCENES)
def test_no_change_writes_a_wrong_value_and_each_that_matters_is_named(tmp_path, name):
    (tmp_path / name).mkdir()
    with SCENES[name](tmp_path / name) as scene:
        verdicts = scene.run()
    assert verdicts
    faults = [f"{change}: {verdict}" for change, verdict in verdicts.items() if verdict not in ("same", "named", "stopped")]
    assert not faults, "\n".join(faults)
    unnamed = [change for change, verdict in verdicts.items() if verdict == "stopped" and " revalued " not in change]
    assert len(unnamed) <= CHANGES, f"too many exceptions do not name their member: {unnamed}"
