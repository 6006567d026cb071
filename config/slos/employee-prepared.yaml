# OpenSLO v1, the subset that docs/reports.md describes.
apiVersion: openslo/v1
kind: SLO
metadata:
  name: employee-prepared
  displayName: New hires are ready on time
spec:
  description: New employees find their account and equipment ready on the first day.
  service: employee
  indicator:
    metadata: {name: employee-prepared-in-time}
    spec:
      ratioMetric:
        counter: true
        good: {metricSource: {type: syncline, spec: {milestone: prepared}}}
        total: {metricSource: {type: syncline, spec: {process: employee}}}
  timeWindow: [{duration: 28d, isRolling: true}]
  budgetingMethod: Occurrences
  objectives: [{displayName: prepared within the milestone's time, target: 0.95}]
