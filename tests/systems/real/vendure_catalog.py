"""Sets up an empty Vendure by its Admin API: two channels, taxes, products, shipping, payment methods, coupons and an API key."""

import json
from typing import TYPE_CHECKING, Any, NamedTuple

if TYPE_CHECKING:
    from .vendure import Session

# The tokens of the channels. Trade customers see prices without tax, retail customers with it.
TRADE, RETAIL = "trade", "retail"
CARD, WALLET, TRANSFER, CARRIER = "standard-payment", "wallet", "bank-transfer", "cash-on-delivery"
CURRENCIES = ("EUR", "USD")
STOCK = 50_000
# The rates of goods that have 19, 7 and 0 % at home. The full rate of Cyprus equals Germany's, so no total shows a wrong code.
COUNTRIES = {"DE": (19, 7, 0), "CY": (19, 5, 0), "CH": (0, 0, 0), "NL": (0, 0, 0)}


class Variant(NamedTuple):
    sku: str
    tax_rate: int
    prices: tuple[int, int]  # in CURRENCIES
    is_stocked: bool = True


# Vendure merges a variant into one line. An order has a product twice if two variants share its SKU.
VARIANTS = {
    "Mug": Variant("MUG", 19, (1299, 1449)),
    "Mug, special offer": Variant("MUG", 19, (999, 1111)),
    "Shirt": Variant("SHIRT", 19, (2450, 2733)),
    "Lamp": Variant("LAMP", 19, (8995, 9901)),
    "Book": Variant("BOOK", 7, (1799, 1995)),
    "Tea": Variant("TEA", 7, (435, 487)),
    "Course": Variant("COURSE", 0, (12000, 13350), is_stocked=False),
}


def to_operation(code: str, **arguments: Any) -> dict[str, Any]:
    values = {name: value if isinstance(value, str) else json.dumps(value) for name, value in arguments.items()}
    return {"code": code, "arguments": [{"name": name, "value": value} for name, value in values.items()]}


def named(name: str, **more: str) -> dict[str, Any]:
    return {"translations": [{"languageCode": "en", "name": name, **more}]}


def create(admin: "Session") -> dict[str, Any]:
    """Returns the ids of variants and shipping methods, and the API key."""
    zones = {code: create_zone(admin, code) for code in COUNTRIES}
    trade, retail = create_channels(admin, zones["DE"])
    variants = create_products(admin, zones, retail)
    methods = (("Parcel", 495, 19), ("Pickup", 0, 19), ("Export", 1490, 0))
    shipping = {name: create_shipping(admin, name, price, rate) for name, price, rate in methods}
    for code, settles in ((CARD, True), (WALLET, True), (TRANSFER, False), (CARRIER, False)):
        handler = to_operation("dummy-payment-handler", automaticSettle=settles)
        method = {"code": code, "enabled": True, "handler": handler, **named(code)}
        admin.change("createPaymentMethod", "CreatePaymentMethodInput", method, channel=RETAIL)
    create_coupons(admin, [variants[name] for name in ("Mug", "Shirt", "Book")])
    rights = ["ReadOrder", "ReadPaymentMethod"]
    role = {"code": "syncline", "description": "Syncline", "permissions": rights, "channelIds": [trade, retail]}
    key = {"roleIds": [admin.change("createRole", "CreateRoleInput", role)["id"]], **named("Syncline")}
    api_key = admin.change("createApiKey", "CreateApiKeyInput", key, "apiKey")["apiKey"]
    return {"variants": variants, "shipping": shipping, "api_key": api_key}


def create_zone(admin: "Session", code: str) -> str:
    country = admin.change("createCountry", "CreateCountryInput", {"code": code, "enabled": True, **named(code)})["id"]
    return str(admin.change("createZone", "CreateZoneInput", {"name": code, "memberIds": [country]})["id"])


def create_channels(admin: "Session", zone: str) -> tuple[str, str]:
    """Makes the default channel the trade channel, which also has all that is created in the retail channel."""
    both = {"defaultTaxZoneId": zone, "defaultShippingZoneId": zone, "defaultLanguageCode": "en"}
    settings = {**both, "defaultCurrencyCode": "EUR", "availableCurrencyCodes": CURRENCIES}
    fields = "... on Channel { id } ... on ErrorResult { errorCode message }"
    trade = admin.ask("{ activeChannel { id } }")["id"]
    admin.change("updateChannel", "UpdateChannelInput", {**settings, "id": trade, "token": TRADE}, fields)
    second = {**settings, "code": RETAIL, "token": RETAIL, "pricesIncludeTax": True}
    retail = admin.change("createChannel", "CreateChannelInput", second, fields)["id"]
    places = {"channelId": retail, "stockLocationIds": [admin.ask("{ stockLocations { items { id } } }")["items"][0]["id"]]}
    admin.change("assignStockLocationsToChannel", "AssignStockLocationsToChannelInput", places)
    return trade, retail


def create_products(admin: "Session", zones: dict[str, str], retail: str) -> dict[str, str]:
    categories = {}
    for place, rate in enumerate(COUNTRIES["DE"]):
        categories[rate] = admin.change("createTaxCategory", "CreateTaxCategoryInput", {"name": f"{rate} %"})["id"]
        for code, rates in COUNTRIES.items():
            tax = {"name": f"VAT {rates[place]} %", "enabled": True, "value": rates[place], "categoryId": categories[rate]}
            admin.change("createTaxRate", "CreateTaxRateInput", tax | {"zoneId": zones[code]})
    ids: dict[str, str] = {}
    products = []
    for name, variant in VARIANTS.items():
        texts = named(name, slug=f"product-{len(ids)}", description="")
        products.append(admin.change("createProduct", "CreateProductInput", texts)["id"])
        new = {"productId": products[-1], "sku": variant.sku, "taxCategoryId": categories[variant.tax_rate], **named(name)}
        new |= {"trackInventory": "TRUE", "stockOnHand": STOCK} if variant.is_stocked else {"trackInventory": "FALSE"}
        ids[name] = admin.change("createProductVariants", "[CreateProductVariantInput!]", [{**new, "price": 1}])[0]["id"]
    admin.change("assignProductsToChannel", "AssignProductsToChannelInput", {"productIds": products, "channelId": retail})
    prices = [
        {
            "id": ids[name],
            "prices": [{"currencyCode": code, "price": price} for code, price in zip(CURRENCIES, variant.prices, strict=True)],
        }
        for name, variant in VARIANTS.items()
    ]
    for channel in (TRADE, RETAIL):
        admin.change("updateProductVariants", "[UpdateProductVariantInput!]", prices, channel=channel)
    return ids


def create_shipping(admin: "Session", name: str, price: int, tax_rate: int) -> str:
    method = {
        "code": name.lower(),
        "fulfillmentHandler": "manual-fulfillment",
        "checker": to_operation("default-shipping-eligibility-checker", orderMinimum=0),
        "calculator": to_operation("default-shipping-calculator", rate=price, includesTax="auto", taxRate=tax_rate),
        **named(name, description=""),
    }
    return str(admin.change("createShippingMethod", "CreateShippingMethodInput", method, channel=RETAIL)["id"])


def create_coupons(admin: "Session", reduced: list[str]) -> None:
    actions = {
        "LINES20": to_operation("products_percentage_discount", discount=20, productVariantIds=reduced),
        "ORDER10": to_operation("order_percentage_discount", discount=10),
        "MINUS3": to_operation("order_fixed_discount", discount=300),
        "FREESHIP": to_operation("free_shipping"),
    }
    for code, action in actions.items():
        coupon = {"enabled": True, "couponCode": code, "conditions": [], "actions": [action], **named(code)}
        admin.change("createPromotion", "CreatePromotionInput", coupon, "... on ErrorResult { errorCode message }", RETAIL)
