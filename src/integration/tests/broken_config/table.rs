//! Typical mistakes in the files of `fixture/`, each with its exact error message.

/// The file, the original text, its replacement, and the complete report.
pub(crate) type Mistake = (&'static str, &'static str, &'static str, &'static str);

pub(crate) const MISTAKES: &[Mistake] = &[
    (
        "processes/order.yaml",
        "\"lines[].tax_class\":",
        "\"line[].tax_class\":",
        "config/processes/order.yaml:112:9  states.tax_class_missing.hold.fix[\"line[].tax_class\"]: there is no field `line`\n\
         \x20   fix: did you mean `lines`?",
    ),
    (
        "processes/supplier.yaml",
        "Approve: {command: supplier.approve_bank_change}",
        "Approve: {command: supplier.aprove_bank_change}",
        "config/processes/supplier.yaml:18:9  states.approval.hold.choices.Approve: there is no command `supplier.aprove_bank_change`\n\
         \x20   fix: did you mean `supplier.approve_bank_change`?",
    ),
    (
        "processes/order.yaml",
        "initial: received",
        "initial: recieved",
        "config/processes/order.yaml:6:10  initial: there is no state `recieved`\n\
         \x20   fix: did you mean `received`?",
    ),
    (
        "processes/order.yaml",
        "  currency: text",
        "  currency: string",
        "config/processes/order.yaml:9:13  fields.currency: there is no type `string`\n\
         \x20   fix: use one of: text, number, bool, date, money, price, map, any, list",
    ),
    (
        "processes/order.yaml",
        "is: event, starts: true",
        "is: event",
        "config/processes/order.yaml:2:1  messages: no message starts an instance\n\
         \x20   fix: mark the message that begins an instance with `starts: true`",
    ),
    (
        "processes/order.yaml",
        "call: erp.create_sales_order",
        "call: erp.create_sale_order",
        "config/processes/order.yaml:37:5  call: erp.create_sale_order: there is no operation of connector `erp` `create_sale_order`\n\
         \x20   fix: did you mean `create_sales_order`?",
    ),
    (
        "processes/order.yaml",
        "call: erp.create_sales_order",
        "call: create_sales_order",
        "config/processes/order.yaml:37:11  effects.create_sales_order.call: `create_sales_order` names no operation\n\
         \x20   fix: write `call: connector.operation`",
    ),
    (
        "processes/order.yaml",
        "undo: release_stock",
        "undo: relase_stock",
        "config/processes/order.yaml:24:5  effects.reserve_stock.undo: there is no effect `relase_stock`\n\
         \x20   fix: did you mean `release_stock`?\n\
         config/processes/order.yaml:30:5  warning: effects.release_stock: effect `release_stock` is never called\n\
         \x20   fix: call it, or delete it\n\
         config/processes/order.yaml:30:5  effects.release_stock.with: `step` is not available here\n\
         \x20   fix: `step` is what is being undone: it is only there in an effect that another names in `undo`; assign what you need to a field with `set` or `keep` first",
    ),
    (
        "processes/order.yaml",
        "  cancelling:\n    on:",
        "  cancelling:\n    commit: true\n    on:",
        "config/processes/order.yaml:142:25  states.stopping.on[\"stop_shipment.ok\"]: completed steps are undone, but the next state has `commit: true`, which keeps them\n\
         \x20   fix: let `to` name a state without `commit: true`\n\
         config/processes/order.yaml:164:5  anywhere[\"order.cancel\"]: completed steps are undone, but the next state has `commit: true`, which keeps them\n\
         \x20   fix: let `to` name a state without `commit: true`",
    ),
    (
        "processes/order.yaml",
        "\"order.customer_id\"",
        "\"order.costumer_id\"",
        "config/processes/order.yaml:37:5  effects.create_sales_order.with: there is no field `costumer_id`\n\
         \x20   fix: did you mean `customer_id`?",
    ),
    (
        "processes/order.yaml",
        "{to: account_check}\n\n  contract_check",
        "{to: acount_check}\n\n  contract_check",
        "config/processes/order.yaml:77:14  states.account_hold.on.retry: there is no state `acount_check`\n\
         \x20   fix: did you mean `account_check`?",
    ),
    (
        "processes/order.yaml",
        "when: \"!result.active\"\n          to",
        "when: \"result.active = false\"\n          to",
        "config/processes/order.yaml:67:17  states.account_check.on[\"check_account.ok\"][0].when: `\"result.active = false\"` is not a valid expression: 1:15: Syntax error: token recognition error at: '= '\n\
         \x20   fix: to compare, write `==`",
    ),
    (
        "processes/order.yaml",
        "        - when: \"!result.active\"\n          to",
        "        - to",
        "config/processes/order.yaml:68:11  states.account_check.on[\"check_account.ok\"]: this transition is never taken: the one before it has no guard\n\
         \x20   fix: give the one before it a `when`, or delete this one",
    ),
    (
        "processes/order.yaml",
        "      create_invoice.ok: {to: closing}",
        "      create_invoice.okay: {to: closing}",
        "config/processes/order.yaml:147:28  states.invoicing.on: there is no message `create_invoice.okay`\n\
         \x20   fix: did you mean `create_invoice.ok`?",
    ),
    (
        "processes/order.yaml",
        "      calculate_tax.failed: {to: tax_hold}\n",
        "",
        "config/processes/order.yaml:117:5  states.tax: state `tax` does not say what happens when `calculate_tax` fails\n\
         \x20   fix: add `calculate_tax.failed:` under `on`, or `failure: exception` to the effect\n\
         config/processes/order.yaml:122:5  states.tax_hold: state `tax_hold` can never be reached\n\
         \x20   fix: lead a transition to it with `to`, or delete it",
    ),
    (
        "processes/order.yaml",
        "with: {reservation_id: \"step.result.reservation_id\"}",
        "with: {reservation_id: \"result.reservation_id\"}",
        "config/processes/order.yaml:30:5  effects.release_stock.with: `result` is not available here\n\
         \x20   fix: `result` and `error` are an effect's answer: they are only there on its transitions and in `keep`; assign what you need to a field with `set` or `keep` first",
    ),
    (
        "processes/order.yaml",
        "\"dec(data.amount)\"",
        "\"dce(data.amount)\"",
        "config/processes/order.yaml:58:19  states.received.on[\"order.confirmed\"].set.amount: there is no function dce()\n\
         \x20   fix: did you mean dec()?",
    ),
    (
        "processes/order.yaml",
        "billing: \"data.billing\"",
        "billing: \"data.billing",
        "config/processes/order.yaml:59:20  states.received.on[\"order.confirmed\"].set.billing: the text in quotes continues in a line that is not indented\n\
         \x20   fix: close the quote, or indent that line",
    ),
    (
        "processes/order.yaml",
        "      4h: {to",
        "      4 h: {to",
        "config/processes/order.yaml:106:7  states.backorder.after[\"4 h\"]: `4 h` is not a duration\n\
         \x20   fix: write e.g. `after: {4h: {to: …}}`",
    ),
    (
        "processes/order.yaml",
        "within: 3d",
        "within: 3 days",
        "config/processes/order.yaml:169:46  milestones.shipped.within: `3 days` is not a duration\n\
         \x20   fix: write a whole number and a unit, e.g. `250ms`, `10s`, `5m`, `4h`, `2d` or `1h30m`\n\
         config/slos/order-shipped.yaml:15:65  spec.indicator.spec.ratioMetric.good.metricSource.spec.milestone: there is no milestone of process `order` `shipped`\n\
         \x20   fix: add it, or use one of: booked",
    ),
    (
        "processes/order.yaml",
        "  completed: {end: completed}",
        "  completed: {end: done}",
        "config/processes/order.yaml:153:20  states.completed.end: `done` is not allowed here\n\
         \x20   fix: write one of `completed`, `cancelled`, `failed`",
    ),
    (
        "processes/subscription.yaml",
        "\n    undo: \"subscription.reason\"",
        "",
        "config/processes/subscription.yaml:29:5  states.withdrawing.on.compensated: state `withdrawing` waits for `compensated`, but no transition to it has an `undo`\n\
         \x20   fix: give the transition that leads to it `undo: \"'why'\"`",
    ),
    (
        "processes/order.yaml",
        "    keep: {reservation_id: \"result.reservation_id\"}\n",
        "",
        "config/processes/order.yaml:40:5  warning: effects.request_shipment: field `reservation_id` is read here, but nothing assigns it\n\
         \x20   fix: assign it with `set` or `keep`",
    ),
    (
        "processes/order.yaml",
        "anywhere:",
        "anywere:",
        "config/processes/order.yaml:75:9  states.account_hold.hold.choices[\"Cancel the order\"]: state `account_hold` does not accept `order.cancel`\n\
         \x20   fix: add `order.cancel:` under its `on`, or name another command\n\
         config/processes/order.yaml:88:9  states.contract_hold.hold.choices[\"Cancel the order\"]: state `contract_hold` does not accept `order.cancel`\n\
         \x20   fix: add `order.cancel:` under its `on`, or name another command\n\
         config/processes/order.yaml:161:1  anywere: the key `anywere` is unknown\n\
         \x20   fix: did you mean `anywhere`? Known keys: `actions`, `amount`, `anywhere`, `as`, `brake`, `class`, `close`, `compare_ids`, `effects`, `expressions`, `fields`, `functions`, `goal`, `head`, `initial`, `match`, `messages`, `milestones`, `outside_close`, `owner`, `page`, `personal`, `process`, `record`, `region`, `states`, `title`, `types`, `usual_path`, `version`",
    ),
    (
        "processes/order.yaml",
        "milestones:",
        "states: {}\nmilestones:",
        "config/processes/order.yaml:167:1  states: the key `states` is given again; the first is in line 51\n\
         \x20   fix: keep one of the two",
    ),
    (
        "sources/crm.yaml",
        "preset: standard-webhooks",
        "preset: standard-webhook",
        "config/sources/crm.yaml:6:9  preset: there is no preset `standard-webhook`\n\
         \x20   fix: did you mean `standard-webhooks`?",
    ),
    (
        "sources/crm.yaml",
        "ref: \"env:SYNCLINE_CRM_SECRET\"}",
        "ref: \"whsec_abc\"}",
        "config/sources/crm.yaml:8:24  secrets[0].ref: it must be a reference, not the secret itself: write `env:NAME` for an environment variable, or `file:/path` for a file\n\
         \x20   fix: write `env:NAME` or `file:/path`, never the secret itself",
    ),
    (
        "sources/crm.yaml",
        "\"body.data.OrderNumber__c\"}",
        "\"bdy.data.OrderNumber__c\"}",
        "config/sources/crm.yaml:17:35  messages[\"opportunity.confirmed\"].send[0].to.key: there is no `bdy` here\n\
         \x20   fix: did you mean `body`?",
    ),
    (
        "sources/crm.yaml",
        "event: order.confirmed",
        "event: order.confirmd",
        "config/sources/crm.yaml:16:16  messages[\"opportunity.confirmed\"].send[0].event: there is no message of process `order` `order.confirmd`\n\
         \x20   fix: did you mean `order.confirmed`?",
    ),
    (
        "sources/crm.yaml",
        "amount: \"dec(body.data.Amount)\"",
        "amount: \"dec(body.data.Amount, 2)\"",
        "config/sources/crm.yaml:22:19  messages[\"opportunity.confirmed\"].send[0].map.amount: dec() takes 1 argument(s), 2 given\n\
         \x20   fix: correct the expression",
    ),
    (
        "sources/crm.yaml",
        "as: item\n            map:\n              sku: \"item",
        "as: itm\n            map:\n              sku: \"item",
        "config/sources/crm.yaml:28:20  messages[\"opportunity.confirmed\"].send[0].map.lines.map.sku: there is no `item` here\n\
         \x20   fix: did you mean `itm`?\n\
         config/sources/crm.yaml:29:25  messages[\"opportunity.confirmed\"].send[0].map.lines.map.quantity: there is no `item` here\n\
         \x20   fix: did you mean `itm`?\n\
         config/sources/crm.yaml:30:27  messages[\"opportunity.confirmed\"].send[0].map.lines.map.unit_price: there is no `item` here\n\
         \x20   fix: did you mean `itm`?\n\
         config/sources/crm.yaml:31:27  messages[\"opportunity.confirmed\"].send[0].map.lines.map[\"tax_class?\"]: there is no `item` here\n\
         \x20   fix: did you mean `itm`?",
    ),
    (
        "connectors/warehouse.yaml",
        "rate: 200/s",
        "rate: 200",
        "config/connectors/warehouse.yaml:12:33  limits.rate: `200` is not a rate\n\
         \x20   fix: write calls per second, minute or hour: `50/s`, `600/m`, `1000/h`",
    ),
    (
        "connectors/warehouse.yaml",
        "timeout: 10s",
        "timeout: 10",
        "config/connectors/warehouse.yaml:13:10  timeout: the duration `10` has no unit\n\
         \x20   fix: write a whole number and a unit, e.g. `250ms`, `10s`, `5m`, `4h`, `2d` or `1h30m`",
    ),
    (
        "connectors/warehouse.yaml",
        "timeout: 10s",
        "timeout: -10s",
        "config/connectors/warehouse.yaml:13:10  timeout: `-10s` is not a duration\n\
         \x20   fix: write a whole number and a unit, e.g. `250ms`, `10s`, `5m`, `4h`, `2d` or `1h30m`",
    ),
    (
        "connectors/warehouse.yaml",
        "value: {ref: \"env:SYNCLINE_WAREHOUSE_API_KEY\", default: sandbox-secret}",
        "value: sandbox-secret",
        "config/connectors/warehouse.yaml:11:10  auth.value: the file contains a secret\n\
         \x20   fix: write `{ref: env:NAME}`, and set NAME where the node runs",
    ),
    (
        "connectors/warehouse.yaml",
        "path: /v1/reservations\n",
        "path: v1/reservations\n",
        "config/connectors/warehouse.yaml:19:11  operations.reserve.path: the path `v1/reservations` has no leading slash\n\
         \x20   fix: write `/v1/reservations`\n\
         config/processes/order.yaml:24:5  call: warehouse.reserve: there is no operation of connector `warehouse` `reserve`\n\
         \x20   fix: add it, or use one of: recall, release, ship",
    ),
    (
        "connectors/warehouse.yaml",
        "    headers: {Idempotency-Key: key}\n    body: {order_number: input.order_number, lines",
        "    body: {order_number: input.order_number, lines",
        "config/connectors/warehouse.yaml:18:5  operations.reserve: `idempotency: header`, but no part of the request contains `key`\n\
         \x20   fix: send it, e.g. `headers: {Idempotency-Key: key}`",
    ),
    (
        "connectors/warehouse.yaml",
        "is: busy}",
        "is: again}",
        "config/connectors/warehouse.yaml:26:104  operations.reserve.outcomes[1].is: `again` is not allowed here\n\
         \x20   fix: write one of `ok`, `failed`, `retry`, `unclear`, `hold`, `busy`, `throttled`, `reauthenticate`",
    ),
    (
        "connectors/warehouse.yaml",
        "scheme: api_key",
        "scheme: apikey",
        "config/connectors/warehouse.yaml:9:11  auth.scheme: `apikey` is not allowed here\n\
         \x20   fix: did you mean `api_key`? Allowed: `none`, `basic`, `api_key`, `bearer`, `oauth2_client_credentials`, `oauth2_authorization_code`, `oauth2_jwt_bearer`, `headers`, `oauth1`, `aws_sigv4`, `digest`, `hmac`, `login`, `ssh`",
    ),
    (
        "connectors/warehouse.yaml",
        "is: busy}",
        "is: busy, result: {id: body.id}}",
        "config/connectors/warehouse.yaml:26:118  operations.reserve.outcomes[1].result: only `is: ok` has a result\n\
         \x20   fix: remove `result`",
    ),
    (
        "connectors/warehouse.yaml",
        "  release:\n",
        "  relase:\n",
        "config/processes/order.yaml:30:5  call: warehouse.release: there is no operation of connector `warehouse` `release`\n\
         \x20   fix: did you mean `relase`?",
    ),
    (
        "sources/crm.yaml",
        "latency: realtime",
        "latency: real",
        "config/sources/crm.yaml:5:18  class.latency: `real` is not allowed here\n\
         \x20   fix: write one of `realtime`, `minutes`, `batch`",
    ),
    (
        "sources/crm.yaml",
        "preset: standard-webhooks\n",
        "preset: standard-webhooks\npoll: {call: crm.list, every: 5m, items: result.items, message: order.new}\n",
        "config/sources/crm.yaml:7:14  poll.call: there is no operation of connector `crm` `list`\n\
         \x20   fix: add it, or use one of: get_account, get_order\n\
         config/sources/crm.yaml:7:65  poll.message: there is no message of source `crm` `order.new`\n\
         \x20   fix: add it, or use one of: opportunity.confirmed",
    ),
    (
        "sources/crm.yaml",
        "preset: standard-webhooks\n",
        "preset: standard-webhooks\npoll: {call: crm.get_account, at: [\"2:00\"], items: result.items, message: opportunity.confirmed}\n",
        "config/sources/crm.yaml:7:36  poll.at[0]: `2:00` is not a time of day\n\
         \x20   fix: write hours and minutes in UTC: \"02:00\"",
    ),
    (
        "sources/crm.yaml",
        "preset: standard-webhooks\n",
        "preset: standard-webhooks\nbatch: {message: opportunity.confirm, id: bdy.id}\n",
        "config/sources/crm.yaml:7:18  batch.message: there is no message of source `crm` `opportunity.confirm`\n\
         \x20   fix: did you mean `opportunity.confirmed`?\n\
         config/sources/crm.yaml:7:43  batch.id: there is no `bdy` here\n\
         \x20   fix: did you mean `body`?",
    ),
    (
        "connectors/warehouse.yaml",
        "failure_tolerance: 15m",
        "failure_tolerance: 15",
        "config/connectors/warehouse.yaml:5:47  class.failure_tolerance: the duration `15` has no unit\n\
         \x20   fix: write a whole number and a unit, e.g. `250ms`, `10s`, `5m`, `4h`, `2d` or `1h30m`",
    ),
];
