tables:
  stripe_products: {product: text, sku: code}
