stream: orders
call: depot.post_event
source: https://shop.example

processes:
  order:
    fields: [customer, pin, due, total, lines, tracking]
