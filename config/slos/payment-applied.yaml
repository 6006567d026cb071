# OpenSLO v1, the subset that docs/reports.md describes.
apiVersion: openslo/v1
kind: SLO
metadata:
  name: payment-applied
  displayName: Payments are applied to invoices in time
spec:
  description: Nobody is reminded of an invoice that is paid.
  service: payment
  indicator:
    metadata: {name: payment-applied-in-time}
    spec:
      ratioMetric:
        counter: true
        good: {metricSource: {type: syncline, spec: {milestone: applied}}}
        total: {metricSource: {type: syncline, spec: {process: payment}}}
  timeWindow: [{duration: 28d, isRolling: true}]
  budgetingMethod: Occurrences
  objectives: [{displayName: applied within the milestone's time, target: 0.95}]
