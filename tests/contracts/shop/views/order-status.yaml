view: order-status
version: 1
title: Order status
process: order
fields:
  number: {type: text, value: entity.key}
  state: {type: text, value: entity.status}
  due: {type: date, value: order.due}
  total: {type: money, value: order.total}
  tracking?: {type: text, value: order.tracking}
  pin?: {type: text, value: order.pin}
