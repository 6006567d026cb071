# OpenSLO v1, the subset that docs/reports.md describes.
apiVersion: openslo/v1
kind: SLO
metadata:
  name: shop-order-booked
  displayName: Shop orders are booked in time
spec:
  description: Customers of the shop expect a confirmation at once.
  service: shop_order
  indicator:
    metadata: {name: shop-order-booked-in-time}
    spec:
      ratioMetric:
        counter: true
        good: {metricSource: {type: syncline, spec: {milestone: booked}}}
        total: {metricSource: {type: syncline, spec: {process: shop_order}}}
  timeWindow: [{duration: 28d, isRolling: true}]
  budgetingMethod: Occurrences
  objectives: [{displayName: booked within the milestone's time, target: 0.95}]
