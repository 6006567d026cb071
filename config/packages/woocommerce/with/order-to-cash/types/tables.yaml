tables:
  woocommerce_methods: {method: code, paid_to: [shop, stripe, bank], meaning?: text}
  woocommerce_statuses: {status: code, stage: [none, placed, shipped, cancelled], meaning?: text}
