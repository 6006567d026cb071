# OpenSLO v1, the subset that docs/reports.md describes.
apiVersion: openslo/v1
kind: SLO
metadata:
  name: order-booked
  displayName: Orders are booked in the ERP in time
spec:
  description: Sales gives the customer a delivery date on the day of the confirmation.
  service: order
  indicator:
    metadata: {name: order-booked-in-time}
    spec:
      ratioMetric:
        counter: true
        good: {metricSource: {type: syncline, spec: {milestone: booked}}}
        total: {metricSource: {type: syncline, spec: {process: order}}}
  timeWindow: [{duration: 28d, isRolling: true}]
  budgetingMethod: Occurrences
  objectives: [{displayName: booked within the milestone's time, target: 0.95}]
