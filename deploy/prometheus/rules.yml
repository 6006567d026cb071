# Alerts on what the program promises, on the error budgets of business processes, and on what is late or waits for a person.
# What to do for each is in docs/operating/runbooks.md; rules.test.yml tests them (promtool test rules rules.test.yml).
# Burn rates over two windows (Google, The Site Reliability Workbook, chapter 5), from milestones as they happen.
groups:
  - name: syncline-slo
    rules:
      - record: syncline:milestone_bad:ratio_rate1h
        expr: >-
          sum by (process, milestone) (rate(syncline_milestones_total{outcome="missed"}[1h]))
          / sum by (process, milestone) (rate(syncline_milestones_total{outcome=~"missed|in_time"}[1h]))
      - record: syncline:milestone_bad:ratio_rate6h
        expr: >-
          sum by (process, milestone) (rate(syncline_milestones_total{outcome="missed"}[6h]))
          / sum by (process, milestone) (rate(syncline_milestones_total{outcome=~"missed|in_time"}[6h]))
      - record: syncline:milestone_bad:ratio_rate3d
        expr: >-
          sum by (process, milestone) (rate(syncline_milestones_total{outcome="missed"}[3d]))
          / sum by (process, milestone) (rate(syncline_milestones_total{outcome=~"missed|in_time"}[3d]))
      - record: syncline:slo_budget_remaining:ratio
        expr: >-
          1 - (sum by (slo) (syncline_slo_instances{outcome="bad"})
          / sum by (slo) (syncline_slo_instances{outcome=~"good|bad"}))
          / (1 - max by (slo) (syncline_slo_target_ratio))

      # For the targets that are shipped: booked 95 %, shipped 90 % of 28 days. 14.4 and 6 are the usual multiples.
      - alert: SynclineOrderBookingBurnsFast
        expr: >-
          syncline:milestone_bad:ratio_rate1h{process="order", milestone="booked"} > 14.4 * 0.05
          and syncline:milestone_bad:ratio_rate6h{process="order", milestone="booked"} > 6 * 0.05
        for: 5m
        labels: {severity: page}
        annotations:
          summary: Orders are not booked in time, and the error budget is gone within days
          runbook: docs/operating/runbooks.md#synclineorderbookingburnsfast
      - alert: SynclineOrderShippingBurns
        expr: syncline:milestone_bad:ratio_rate3d{process="order", milestone="shipped"} > 0.1
        for: 1h
        labels: {severity: ticket}
        annotations:
          summary: Orders are shipped too late, more than the objective allows
          runbook: docs/operating/runbooks.md#synclineordershippingburns
      - alert: SynclineErrorBudgetSpent
        expr: syncline:slo_budget_remaining:ratio <= 0
        for: 15m
        labels: {severity: ticket}
        annotations:
          summary: The error budget of {{ $labels.slo }} is spent
          runbook: docs/operating/runbooks.md#synclineerrorbudgetspent
      - alert: SynclineLettersWait
        expr: max(syncline_queue_oldest_seconds{connector="entity"}) > 600
        for: 5m
        labels: {severity: ticket}
        annotations:
          summary: Messages between entities have waited for more than ten minutes
          runbook: docs/operating/runbooks.md#synclineletterswait

  - name: syncline-promises
    rules:
      - alert: SynclineMessagesMissing
        expr: max by (source) (syncline_balance_missing) > 0
        labels: {severity: page}
        annotations:
          summary: Messages of {{ $labels.source }} were acknowledged and are not in the journal
          runbook: docs/operating/runbooks.md#synclinemessagesmissing
      - alert: SynclineShardsSuspect
        expr: max(syncline_shards_suspect) > 0
        labels: {severity: page}
        annotations:
          summary: Shards of the cluster accept nothing because acknowledged records are lost
          runbook: docs/operating/runbooks.md#synclineshardssuspect
      - alert: SynclineActorPanicked
        expr: sum by (process) (increase(syncline_actor_panics_total[10m])) > 0
        labels: {severity: ticket}
        annotations:
          summary: A message made an actor of {{ $labels.process }} panic
          runbook: docs/operating/runbooks.md#synclineactorpanicked
      - alert: SynclineDeadLetters
        expr: sum by (connector) (increase(syncline_effects_total{class="dead"}[15m])) > 0
        labels: {severity: ticket}
        annotations:
          summary: Calls of {{ $labels.connector }} were given up and wait for a person
          runbook: docs/operating/runbooks.md#synclinedeadletters
      - alert: SynclineMilestonesMissed
        expr: sum by (process, milestone) (increase(syncline_milestones_total{outcome="missed"}[15m])) >= 20
        labels: {severity: ticket}
        annotations:
          summary: Twenty or more of {{ $labels.process }} missed `{{ $labels.milestone }}` within a quarter of an hour
          runbook: docs/operating/runbooks.md#synclinemilestonesmissed
      - alert: SynclineExceptionsWait
        expr: max by (process, class) (syncline_exceptions_oldest_seconds) > 86400
        for: 5m
        labels: {severity: ticket}
        annotations:
          summary: An exception of {{ $labels.process }} ({{ $labels.class }}) has waited for a person for more than a day
          runbook: docs/operating/runbooks.md#synclineexceptionswait
      - alert: SynclineExceptionsForgotten
        expr: max by (process, class) (syncline_exceptions_oldest_seconds) > 604800
        for: 5m
        labels: {severity: page}
        annotations:
          summary: An exception of {{ $labels.process }} ({{ $labels.class }}) has waited for a person for more than a week
          runbook: docs/operating/runbooks.md#synclineexceptionsforgotten
      - alert: SynclineIntegrationLate
        expr: max by (kind, name) (syncline_integration_late) > 0
        for: 5m
        labels: {severity: ticket}
        annotations:
          summary: The {{ $labels.kind }} {{ $labels.name }} has failed for longer than its class tolerates
          runbook: docs/operating/runbooks.md#synclineintegrationlate
      - alert: SynclineSourceLags
        # A long backlog that shrinks is being worked off.
        expr: max by (source) (syncline_source_waiting) > 1000 and max by (source) (syncline_source_waiting) >= max by (source) (syncline_source_waiting offset 5m)
        for: 10m
        labels: {severity: ticket}
        annotations:
          summary: More than 1000 messages wait for the source {{ $labels.source }}, and they do not become fewer
          runbook: docs/operating/runbooks.md#synclinesourcelags
      - alert: SynclineShardsUnserved
        expr: (sum(syncline_shards_owned) or vector(0)) < 256
        for: 2m
        labels: {severity: page}
        annotations:
          summary: Some shards have no node, so their messages are refused
          runbook: docs/operating/runbooks.md#synclineshardsunserved
      - alert: SynclineNodeDown
        expr: min(syncline_cluster_nodes_down) > 0
        for: 2m
        labels: {severity: ticket}
        annotations:
          summary: A node has crashed or cannot be reached
          runbook: docs/operating/runbooks.md#synclinenodedown
      - alert: SynclineNodesCutOff
        expr: min(syncline_cluster_members) < count(syncline_cluster_members)
        for: 5m
        labels: {severity: ticket}
        annotations:
          summary: Nodes are running but do not all see each other
          runbook: docs/operating/runbooks.md#synclinenodescutoff
      - alert: SynclineGaugesStale
        expr: max by (kind) (syncline_gauges_age_seconds{kind="store"} > 300 or syncline_gauges_age_seconds{kind="reports"} > 3600)
        for: 5m
        labels: {severity: ticket}
        annotations:
          summary: A node's gauges from the {{ $labels.kind }} are old, so other alerts may stay silent
          runbook: docs/operating/runbooks.md#synclinegaugesstale
      - alert: SynclineStoreDamaged
        expr: max(syncline_store_damage) > 0
        labels: {severity: page}
        annotations:
          summary: A check found damage in the store
          runbook: docs/operating/runbooks.md#synclinestoredamaged
      - alert: SynclineArchiveFails
        expr: sum(increase(syncline_archive_failures_total[5m])) > 0
        for: 15m
        labels: {severity: ticket}
        annotations:
          summary: The archive cannot be written or read
          runbook: docs/operating/runbooks.md#synclinearchivefails
      - record: syncline:store_days_left:min
        expr: >-
          min(clamp_min(syncline_store_memory_bytes{kind="limit"} - ignoring (kind) syncline_store_memory_bytes{kind="used"}, 0)
          / ignoring (kind) clamp_min(deriv(syncline_store_memory_bytes{kind="used"}[1d]) * 86400, 1))
      - alert: SynclineStoreFillsUp
        expr: syncline:store_days_left:min < 14
        for: 1h
        labels: {severity: ticket}
        annotations:
          summary: Redis is full in {{ $value | printf "%.0f" }} days
          runbook: docs/operating/runbooks.md#synclinestorefillsup
      - alert: SynclineSendersRefused
        expr: >-
          sum(rate(syncline_http_request_duration_seconds_count{route=~"/hooks/.+|/v1/commands|/v1/events", status=~"429|5.."}[5m]))
          / sum(rate(syncline_http_request_duration_seconds_count{route=~"/hooks/.+|/v1/commands|/v1/events"}[5m])) > 0.05
        for: 10m
        labels: {severity: page}
        annotations:
          summary: More than 5 % of messages are refused with 429 or a server error
          runbook: docs/operating/runbooks.md#synclinesendersrefused
      # Every node reports the backlog of the whole cluster, but only its own refusals.
      - alert: SynclineIntakeLate
        expr: max by (source) (syncline_intake_oldest_seconds) > 300
        for: 5m
        labels: {severity: ticket}
        annotations:
          summary: Acknowledged webhooks of {{ $labels.source }} have waited in the intake for more than five minutes
          runbook: docs/operating/runbooks.md#synclineintakelate
      - alert: SynclineIntakeFull
        expr: >-
          max by (source) (syncline_intake_bytes / (syncline_intake_limit_bytes > 0)) >= 0.8
          or sum by (source) (increase(syncline_intake_total{outcome="refused"}[2m])) > 0
        # Longer than the window, so that the refusals of one short failover page nobody.
        for: 3m
        labels: {severity: page}
        annotations:
          summary: The intake of {{ $labels.source }} is nearly full, or refuses webhooks
          runbook: docs/operating/runbooks.md#synclineintakefull
      - alert: SynclineWebhooksSlow
        expr: histogram_quantile(0.99, sum by (le) (rate(syncline_http_request_duration_seconds_bucket{route=~"/hooks/.+"}[5m]))) > 1
        for: 15m
        labels: {severity: ticket}
        annotations:
          summary: The slowest webhooks wait more than a second for their answer
          runbook: docs/operating/runbooks.md#synclinewebhooksslow
      - alert: SynclineSystemsDisagree
        expr: sum by (system, process) (increase(syncline_reconciled_total{class=~"differs|missing"}[1h])) > 0
        labels: {severity: ticket}
        annotations:
          summary: Records of {{ $labels.process }} differ or are missing in {{ $labels.system }}
          runbook: docs/operating/runbooks.md#synclinesystemsdisagree
      - alert: SynclineBooksDiffer
        expr: sum by (company) (syncline_tie_out_findings{standing="open"}) > 0
        for: 1d
        labels: {severity: ticket}
        annotations:
          summary: The ledger differs from shop, provider or bank
          runbook: docs/operating/runbooks.md#synclinebooksdiffer
      - alert: SynclineSignInNeeded
        expr: max(syncline_exceptions_open{process="connection"}) > 0
        for: 5m
        labels: {severity: ticket}
        annotations:
          summary: Somebody has to sign in to a system again
          runbook: docs/operating/runbooks.md#synclinesigninneeded
      - alert: SynclineSystemNotResponding
        expr: max by (connector) (syncline_connector_breaker_open) > 0 and sum by (connector) (syncline_queue_depth) > 0
        for: 15m
        labels: {severity: ticket}
        annotations:
          summary: The system behind {{ $labels.connector }} does not respond, and calls wait for it
          runbook: docs/operating/runbooks.md#synclinesystemnotresponding
      - alert: SynclineKeyRefused
        expr: max by (connector) (syncline_connector_key_refused) > 0
        for: 1m
        labels: {severity: ticket}
        annotations:
          summary: The system behind {{ $labels.connector }} refuses our key, and calls wait for a new one
          runbook: docs/operating/runbooks.md#synclinekeyrefused
      - alert: SynclineConnectorThrottled
        expr: >-
          sum by (connector) (rate(syncline_effect_attempts_total{outcome="throttled"}[15m]))
          / sum by (connector) (rate(syncline_effect_attempts_total[15m])) > 0.1
        for: 30m
        labels: {severity: ticket}
        annotations:
          summary: The system behind {{ $labels.connector }} throttles more than 10 % of calls
          runbook: docs/operating/runbooks.md#synclineconnectorthrottled
      # `resets` counts how often the gauge fell.
      - alert: SynclineBackgroundCallsStall
        expr: sum by (connector) (syncline_queue_patient > 0 and resets(syncline_queue_patient[1h]) == 0)
        for: 3h
        labels: {severity: ticket}
        annotations:
          summary: Calls of {{ $labels.connector }} that can wait have not become fewer for three hours
          runbook: docs/operating/runbooks.md#synclinebackgroundcallsstall
