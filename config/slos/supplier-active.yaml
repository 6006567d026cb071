# OpenSLO v1, the subset that docs/reports.md describes.
apiVersion: openslo/v1
kind: SLO
metadata:
  name: supplier-active
  displayName: Suppliers are active in time
spec:
  description: Buyers expect to order from a new supplier after two weeks.
  service: supplier
  indicator:
    metadata: {name: supplier-active-in-time}
    spec:
      ratioMetric:
        counter: true
        good: {metricSource: {type: syncline, spec: {milestone: active}}}
        total: {metricSource: {type: syncline, spec: {process: supplier}}}
  timeWindow: [{duration: 28d, isRolling: true}]
  budgetingMethod: Occurrences
  objectives: [{displayName: active within the milestone's time, target: 0.8}]
