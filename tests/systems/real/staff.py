"""Edits and reads customers and items as people do, by other calls and with other rights than the connectors have."""

import base64
import json
import urllib.request
from decimal import Decimal
from typing import Any

from tests.kit.node import OPENER, Failure

from . import odoo, tryton, vendure

# A customer has name, email, phone, city and archived; an item has name, sku, price and archived. None is empty.
Row = dict[str, Any]


class TrytonStaff:
    system = "tryton"

    def __init__(self, erp: tryton.Erp) -> None:
        self.url = f"http://127.0.0.1:{erp.port}/{tryton.DATABASE}/rpc/"
        self.headers = {"content-type": "application/json"}
        user, session = self.send("common.db.login", "admin", {"password": (erp.home / "password").read_text()})[:2]
        self.headers["authorization"] = "Session " + base64.b64encode(f"admin:{user}:{session}".encode()).decode()
        groups = [
            self.call("ir.model.data.get_id", f"{module}.group_{module}_admin")
            for module in ("party", "product", "account_product")
        ]
        self.call("res.user.write", self.find("res.user", login="syncline"), {"groups": [["add", groups]]})

    def send(self, method: str, *parameters: object) -> Any:
        body = json.dumps({"id": 1, "method": method, "params": parameters}).encode()
        with OPENER.open(urllib.request.Request(self.url, body, self.headers), timeout=300) as answer:
            reply = json.load(answer)
        if "error" in reply:
            raise Failure(f"Tryton refused {method}: {reply['error']}")
        return reply["result"]

    def call(self, method: str, *arguments: object, **context: object) -> Any:
        return self.send(f"model.{method}", *arguments, {"company": 1, **context})

    def find(self, model: str, **values: object) -> list[int]:
        return list(self.call(f"{model}.search", [[name, "=", value] for name, value in values.items()], 0, None, None))

    def add_customer(self, name: str, email: str | None, phone: str | None, city: str) -> str:
        contacts = [{"type": kind, "value": value} for kind, value in (("email", email), ("phone", phone)) if value]
        address = {"city": city, "country": self.find("country.country", code="DE")[0]}
        party = {"name": name, "contact_mechanisms": [["create", contacts]], "addresses": [["create", [address]]]}
        return str(self.call("party.party.create", [party])[0])

    def edit_customer(self, number: str, field: str, value: str | None) -> None:
        """Only a new name or an emptied field is saved through the party; the rest leaves its time of change alone."""
        if field == "name":
            self.call("party.party.write", [int(number)], {"name": value})
        elif field == "city":
            self.call("party.address.write", self.find("party.address", party=int(number)), {"city": value})
        elif value:
            self.call("party.contact_mechanism.write", self.find_contacts(number, field), {"value": value})
        else:
            self.call("party.party.write", [int(number)], {"contact_mechanisms": [["delete", self.find_contacts(number, field)]]})

    def find_contacts(self, number: str, kind: str) -> list[int]:
        return self.find("party.contact_mechanism", party=int(number), type=kind)

    def archive_customer(self, number: str) -> None:
        self.call("party.party.write", [int(number)], {"active": False})

    def delete_customer(self, number: str) -> None:
        self.call("party.party.delete", [int(number)])

    def merge_customers(self, number: str, into: str) -> None:
        self.call("res.user.warning.skip", f"party.replace name {number} {into}")
        context = {"active_model": "party.party", "active_id": int(number), "active_ids": [int(number)]}
        session = self.send("wizard.party.replace.create", {})[0]
        form = {"ask": {"source": int(number), "destination": int(into)}}
        self.send("wizard.party.replace.execute", session, form, "replace", context)

    def read_customers(self) -> dict[str, Row]:
        fields = ["name", "active", "replaced_by", "email", "phone", "addresses.city"]
        rows = self.call("party.party.search_read", [["active", "in", [True, False]]], 0, None, None, fields)
        own = self.call("company.company.read", [1], ["party"])[0]["party"]
        return {
            str(row["id"]): {name: row[name] or None for name in ("name", "email", "phone")}
            | {"city": next((one["city"] for one in row["addresses."]), None), "archived": not row["active"]}
            for row in rows
            if row["id"] != own and not row["replaced_by"]
        }

    def edit_item(self, sku: str, field: str, value: Any) -> None:
        (variant,) = self.call("product.product.read", self.find("product.product", code=sku), ["template"])
        values = {
            "name": {"name": value},
            "price": {"list_price": {"__class__": "Decimal", "decimal": str(value)}},
            "archived": {"active": not value},
        }
        self.call("product.template.write", [variant["template"]], values[field])

    def read_items(self) -> list[Row]:
        fields = ["code", "name", "list_price_used", "active", "template.active"]
        return [
            {"sku": row["code"], "name": row["name"], "archived": not (row["active"] and row["template."]["active"])}
            | {"price": Decimal((row["list_price_used"] or {}).get("decimal", 0))}
            for row in self.call("product.product.search_read", [], 0, None, None, fields, active_test=False)
        ]


class OdooStaff:
    system = "odoo"

    def __init__(self, erp: odoo.Erp) -> None:
        self.erp = erp
        group = erp.search("ir.model.data", [["module", "=", "product"], ["name", "=", "group_product_manager"]], "res_id")
        erp.call("res.users", "write", [erp.keys["connector"][0]], {"group_ids": [[4, one["res_id"]] for one in group]})
        self.own = erp.call("res.partner", "search", [["active", "in", [True, False]]])

    def add_customer(self, name: str, email: str | None, phone: str | None, city: str) -> str:
        (country,) = self.erp.call("res.country", "search", [["code", "=", "DE"]])
        values = {"name": name, "email": email or False, "phone": phone or False, "city": city, "country_id": country}
        return str(self.erp.call("res.partner", "create", values))

    def edit_customer(self, number: str, field: str, value: str | None) -> None:
        self.erp.call("res.partner", "write", [int(number)], {field: value or False})

    def copy_customer(self, number: str) -> str:
        return str(self.erp.call("res.partner", "copy", [int(number)])[0])

    def archive_customer(self, number: str) -> None:
        self.erp.call("res.partner", "action_archive", [int(number)])

    def delete_customer(self, number: str) -> None:
        self.erp.call("res.partner", "unlink", [int(number)])

    def merge_customers(self, number: str, into: str) -> None:
        form = {"partner_ids": [int(number), int(into)], "dst_partner_id": int(into)}
        wizard = "base.partner.merge.automatic.wizard"
        self.erp.call(wizard, "action_merge", [self.erp.call(wizard, "create", form)])

    def read_customers(self) -> dict[str, Row]:
        fields = ("name", "email", "phone", "city")
        rows = self.erp.search("res.partner", [["active", "in", [True, False]], ["id", "not in", self.own]], "active", *fields)
        return {str(row["id"]): {name: row[name] or None for name in fields} | {"archived": not row["active"]} for row in rows}

    def edit_item(self, sku: str, field: str, value: Any) -> None:
        values = (
            {"active": not value} if field == "archived" else {"name": value} if field == "name" else {"list_price": float(value)}
        )
        self.erp.call(
            "product.template", "write", self.erp.call("product.template", "search", [["default_code", "=", sku]]), values
        )

    def read_items(self) -> list[Row]:
        domain = [["active", "in", [True, False]], ["sale_ok", "=", True]]
        return [
            {
                "sku": row["default_code"],
                "name": row["name"],
                "price": odoo.to_decimal(row["lst_price"]),
                "archived": not row["active"],
            }
            for row in self.erp.search("product.product", domain, "default_code", "name", "lst_price", "active")
        ]


class VendureStaff:
    system = "vendure"

    def __init__(self, shop: vendure.Shop, *more_rights: str) -> None:
        self.admin = shop.admin
        (role,) = self.admin.ask('{ roles(options: {filter: {code: {eq: "syncline"}}}) { items { id } } }')["items"]
        rights = [verb + kind for verb in ("Create", "Read", "Update") for kind in ("Customer", "Catalog")]
        self.admin.change("updateRole", "UpdateRoleInput", {**role, "permissions": [*rights, "DeleteCustomer", *more_rights]})

    def add_customer(self, name: str, email: str | None, phone: str | None, city: str) -> str:
        first, last = name.split(" ", 1)
        values = {"firstName": first, "lastName": last, "emailAddress": email, "phoneNumber": phone}
        made = self.admin.change("createCustomer", "CreateCustomerInput", values, f"... on Customer {{ id }} {vendure.ERROR}")
        query = "mutation($id: ID!, $input: CreateAddressInput!) { createCustomerAddress(customerId: $id, input: $input) { id } }"
        self.admin.ask(query, {**made, "input": {"streetLine1": "", "city": city, "countryCode": "DE"}})
        return str(made["id"])

    def edit_customer(self, number: str, field: str, value: str | None) -> None:
        if field == "city":
            (address,) = self.admin.ask("query($id: ID!) { customer(id: $id) { addresses { id } } }", {"id": number})["addresses"]
            self.admin.change("updateCustomerAddress", "UpdateAddressInput", {**address, "city": value})
            return
        first, _, last = (value or "").partition(" ")
        values = {
            "name": {"firstName": first, "lastName": last},
            "email": {"emailAddress": value},
            "phone": {"phoneNumber": value},
        }
        self.admin.change("updateCustomer", "UpdateCustomerInput", {"id": number} | values[field], vendure.ERROR)

    def delete_customer(self, number: str) -> None:
        self.admin.ask("mutation($id: ID!) { deleteCustomer(id: $id) { result } }", {"id": number})

    def read_customers(self) -> dict[str, Row]:
        rows = self.admin.ask("{ customers { items { id firstName lastName emailAddress phoneNumber addresses { city } } } }")
        return {
            row["id"]: {"name": f"{row['firstName']} {row['lastName']}".strip(), "email": row["emailAddress"]}
            | {"phone": row["phoneNumber"] or None, "city": next((one["city"] for one in row["addresses"]), None)}
            for row in rows["items"]
        }

    def list_variants(self) -> list[Row]:
        return list(self.admin.ask("{ productVariants { items { id sku name price enabled } } }")["items"])

    def make_skus_unique(self) -> None:
        """The catalog sells one SKU as two variants."""
        rows = self.list_variants()
        twins = [row for at, row in enumerate(rows) if row["sku"] in [other["sku"] for other in rows[:at]]]
        renamed = [{"id": row["id"], "sku": f"{row['sku']}-{row['id']}"} for row in twins]
        self.admin.change("updateProductVariants", "[UpdateProductVariantInput!]", renamed)

    def edit_item(self, sku: str, field: str, value: Any) -> None:
        (variant,) = (one["id"] for one in self.list_variants() if one["sku"] == sku)
        values = {"translations": [{"languageCode": "en", "name": value}]} if field == "name" else {"price": int(value * 100)}
        self.admin.change("updateProductVariants", "[UpdateProductVariantInput!]", [{"id": variant, **values}])

    def read_items(self) -> list[Row]:
        return [
            {"sku": row["sku"], "name": row["name"], "price": Decimal(row["price"]).scaleb(-2), "archived": not row["enabled"]}
            for row in self.list_variants()
        ]
