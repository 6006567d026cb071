extends: erp

subscribes:
  customer:
    operation: write_row
    read: read_row
    list: list_rows
    with: {name: customer.name, email: customer.email, phone: "default(customer.phone, null)"}
    id: result.id
