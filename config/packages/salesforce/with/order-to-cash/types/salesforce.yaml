types:
  # The values that the hooks `order_extra` and `line_extra` can read. The settings `order_fields` and `line_fields` add more.
  salesforce_raw_order:
    Id?: any
    Name?: any
    Amount?: any
    CloseDate?: any
    AccountId?: any
    Account?: any

  salesforce_raw_line:
    ProductCode?: any
    Product2?: any
    Quantity?: any
    UnitPrice?: any
    TotalPrice?: any
