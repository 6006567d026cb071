tables:
  shopify_gateways: {gateway: code, paid_to: [shop, stripe, bank], meaning?: text}
