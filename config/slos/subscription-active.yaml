# OpenSLO v1, the subset that docs/reports.md describes.
apiVersion: openslo/v1
kind: SLO
metadata:
  name: subscription-active
  displayName: Subscriptions are active in time
spec:
  description: Customers can use a subscription on the day they sign.
  service: subscription
  indicator:
    metadata: {name: subscription-active-in-time}
    spec:
      ratioMetric:
        counter: true
        good: {metricSource: {type: syncline, spec: {milestone: active}}}
        total: {metricSource: {type: syncline, spec: {process: subscription}}}
  timeWindow: [{duration: 28d, isRolling: true}]
  budgetingMethod: Occurrences
  objectives: [{displayName: active within the milestone's time, target: 0.95}]
