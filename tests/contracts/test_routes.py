"""A running node has the roles and parameters that its description states."""

import re
import urllib.request
from collections.abc import Iterator
from typing import Any

from kit import ROLES, Node


def list_operations(node: Node) -> Iterator[tuple[str, str, Any]]:
    for path, methods in node.call("GET", "/v1/openapi.json")["paths"].items():
        for method, operation in methods.items():
            yield method.upper(), re.sub(r"{\w+}", "order", path), operation


def test_each_operation_needs_the_role_that_it_names(shop: Node) -> None:
    ranks = ["viewer", "agent", *ROLES[1:]]
    for method, path, operation in list_operations(shop):
        if role := operation.get("x-syncline-role"):
            assert shop.request(method, path, who=None).status == 401, path
            assert shop.request(method, path, who=role).status not in (401, 403, 405), path
            for lower in ranks[: ranks.index(role)]:
                assert shop.request(method, path, who=lower).status == 403, (path, lower)


def test_each_operation_has_the_parameters_that_the_node_lists(shop: Node) -> None:
    compared = 0
    for method, path, operation in list_operations(shop):
        described = {one["name"] for one in operation["parameters"] if one["in"] == "query"}
        answer = shop.request(method, f"{path}?unknown=1")
        if listed := re.search(rb'parameter `unknown`.*?(?:there are|one of): ([^"]*)', answer.body):
            assert set(re.findall(r"\w+", listed[1].decode())) - {"none"} == described, path
            compared += 1
        else:
            assert not described or operation["operationId"] == "import_rows", (path, answer.body)
    assert compared > 30


def test_bodies_and_paths_are_read_as_described(shop: Node) -> None:
    assert "shard 7 " in shop.request("POST", "/v1/cluster/accept", {"shard": 7.0, "reason": "x"}).json["detail"]
    for body in ({"shard": 7.5, "reason": "x"}, [7, "x"]):
        assert shop.request("POST", "/v1/cluster/accept", body).status == 400
    for path in ("/hooks/%ff", "/v1/batches/%ff"):
        assert shop.request("POST", path).json["status"] == 400


def test_masked_members_of_a_view_are_marked(shop: Node) -> None:
    members = shop.call("GET", "/v1/openapi.json")["components"]["schemas"]["OrderStatusView1"]["properties"]
    assert [name for name, member in members.items() if member.get("x-syncline-masked")] == ["pin"]


def test_a_limited_token_gets_only_its_own_part(shop: Node) -> None:
    answer = shop.request("GET", "/v1/openapi.json", who="portal")
    assert set(answer.json["paths"]) == {"/v1/commands", "/v1/views/order-status/1"}
    text = answer.body.decode()
    assert set(re.findall(r"#/components/schemas/(\w+)", text)) == set(answer.json["components"]["schemas"])
    assert "order.place" in text and "order.ship" not in text and "Stock" not in text
    assert shop.request("GET", "/v1/asyncapi.json", who="portal").status == 403


def test_the_page_shows_the_description_and_its_links_lead_somewhere(shop: Node) -> None:
    assert b"order-status" not in shop.request("GET", "/api", who=None).body
    browser = urllib.request.build_opener(urllib.request.ProxyHandler({}), urllib.request.HTTPCookieProcessor())
    page = browser.open(f"{shop.url}/login", f"token={shop.tokens['viewer']}&to=/api".encode()).read().decode()
    for link in re.findall(r'href="(/api\?part=\w+)"', page):
        page += browser.open(shop.url + link).read().decode()
    for text in ("data.lines[].quantity", "GET /v1/views/stock/1", "data.fields.total.currency", "&lt;b&gt;the shop"):
        assert text in page
    for link in set(re.findall(r'href="(/api/[^"]+)"', page)):
        assert browser.open(shop.url + link).status == 200
