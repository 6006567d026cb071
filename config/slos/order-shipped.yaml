# OpenSLO v1, the subset that docs/reports.md describes.
apiVersion: openslo/v1
kind: SLO
metadata:
  name: order-shipped
  displayName: Orders are shipped and invoiced in time
spec:
  description: Keeps the delivery terms.
  service: order
  indicator:
    metadata: {name: order-shipped-in-time}
    spec:
      ratioMetric:
        counter: true
        good: {metricSource: {type: syncline, spec: {milestone: shipped}}}
        total: {metricSource: {type: syncline, spec: {process: order}}}
  timeWindow: [{duration: 28d, isRolling: true}]
  budgetingMethod: Occurrences
  objectives: [{displayName: shipped within the milestone's time, target: 0.9}]
