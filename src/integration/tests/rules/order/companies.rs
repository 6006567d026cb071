//! The companies whose orders are compared: each has other roles, settings and hooks.

use crate::company::Company;

/// The roles that few companies fill.
const RARE_ROLES: &[&str] = &["tax", "warehouse", "support"];

/// The hook `skip_order` fails on a total of minus one cent, so that the order stays `new`.
const HOOKS: &str = "{extra: {order: {project: text}, line: {project: text}}, settings: {check_credit: true}, hooks: {\
    hold_order: \"order.total.amount > 300 ? 'It is large' : null\", \
    skip_order: \"1 / (order.total.amount + 0.01) > 0.09 ? 'It is small' : null\", \
    credit_limit: \"has(order.customer.id) ? money(500, 'EUR') : null\", \
    mandate: \"default(order.customer.id, null)\", dunning_class: \"has(order.customer.tax_id) ? 'firms' : null\"}}";

const ERP_SHIPS: &str = "{settings: {erp_ships: true, own_shops: [shop, crm], send_shipments_to: [shop], send_status_to: [crm], \
    send_stock_to: [shop]}}";

const TELLS_SHOP: &str =
    "{settings: {own_shops: [shop, crm], send_shipments_to: [shop], send_stock_to: [shop]}}";

const SYNCS: &str = "  customer-sync: {}\n  item-sync: {}\nsystems: {shop: {is: stand-in}, our_receivables: {is: stand-in}}\n";

const SYNC_PACKAGES: &[(&str, &str)] = &[
    (
        "packages/customer-sync/package.yaml",
        "{package: customer-sync, version: 1, kind: processes, about: Stands in.}",
    ),
    (
        "packages/item-sync/package.yaml",
        "{package: item-sync, version: 1, kind: processes, about: Stands in.}",
    ),
    (
        "packages/stand-in/package.yaml",
        "{package: stand-in, version: 1, kind: system, about: Takes part in both syncs.}",
    ),
    ("packages/stand-in/with/customer-sync/functions/none.yaml", "functions: {}"),
    ("packages/stand-in/with/item-sync/functions/none.yaml", "functions: {}"),
];

/// Two of the shop's SKUs are one product in the ERP.
const SKU_TABLE: &[(&str, &str)] = &[("tables/skus.csv", "sku,erp_sku\nTEA,MUG\nCUP,C-1\n")];

const SWITCHES: &str = r#"{"roles.warehouse": "2027-01-04T09:00:03Z", "order-to-cash.erp_ships": "2027-01-04T09:05:00Z",
    "order-to-cash.send_shipments_to/shop": "2027-01-04T09:30:00Z"}"#;

pub(super) fn list() -> Vec<Company> {
    let usual = Company { lacks: RARE_ROLES, ..Company::default() };
    let corrected = Company { is_corrected: true, ..usual };
    vec![
        Company { name: "usual", ..usual },
        Company {
            name: "all roles",
            uses: TELLS_SHOP,
            more: "zone: America/New_York\n",
            ..Company::default()
        },
        Company {
            name: "only books",
            lacks: &[
                "sales_orders",
                "tax",
                "warehouse",
                "receivables.find_documents",
                "receivables.find_customer",
            ],
            ..usual
        },
        Company {
            name: "whole deliveries",
            lacks: &[
                "warehouse",
                "receivables.find_documents",
                "sales_orders.reduce_order",
                "sales_orders.deliver_goods",
                "sales_orders.return_goods",
            ],
            ..usual
        },
        Company { name: "the ERP ships", uses: ERP_SHIPS, lacks: &["tax", "warehouse"], ..usual },
        Company {
            name: "the ERP ships, with tax",
            uses: ERP_SHIPS,
            lacks: &["warehouse", "support.note_status"],
            ..usual
        },
        Company {
            name: "summaries",
            uses: "{settings: {daily_summary: true}}",
            more: "zone: Asia/Tokyo\n",
            ..usual
        },
        Company { name: "hooks and limits", uses: HOOKS, ..usual },
        Company { name: "syncs", more: SYNCS, files: SYNC_PACKAGES, ..usual },
        Company { name: "other SKUs", uses: TELLS_SHOP, lacks: &["tax"], files: SKU_TABLE, ..corrected },
        Company { name: "other SKUs, and the ERP ships", uses: ERP_SHIPS, files: SKU_TABLE, ..corrected },
        Company { name: "the ERP ships later", uses: ERP_SHIPS, switches: SWITCHES, ..corrected },
        Company {
            name: "a warehouse later",
            uses: TELLS_SHOP,
            lacks: &["tax"],
            switches: SWITCHES,
            ..corrected
        },
    ]
}
