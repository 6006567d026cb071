# Tests of rules.yml: promtool test rules rules.test.yml
# Series begin at zero because a node registers them at its start, so that the first burst counts too.
rule_files: [rules.yml]
evaluation_interval: 1m

tests:
  - name: two hundred orders that miss a milestone between two scrapes raise both alerts
    interval: 1m
    input_series:
      - series: 'syncline_milestones_total{process="order", milestone="booked", outcome="missed"}'
        values: '0 0 200x20'
      - series: 'syncline_milestones_total{process="order", milestone="booked", outcome="in_time"}'
        values: '0x22'
    alert_rule_test:
      - {eval_time: 1m, alertname: SynclineMilestonesMissed, exp_alerts: []}
      - eval_time: 3m
        alertname: SynclineMilestonesMissed
        exp_alerts:
          - exp_labels: {severity: ticket, process: order, milestone: booked}
            exp_annotations:
              summary: Twenty or more of order missed `booked` within a quarter of an hour
              runbook: docs/operating/runbooks.md#synclinemilestonesmissed
      - eval_time: 8m
        alertname: SynclineOrderBookingBurnsFast
        exp_alerts:
          - exp_labels: {severity: page, process: order, milestone: booked}
            exp_annotations:
              summary: Orders are not booked in time, and the error budget is gone within days
              runbook: docs/operating/runbooks.md#synclineorderbookingburnsfast

  - name: a message that is missing pages at once, and names its source
    interval: 1m
    input_series:
      - {series: 'syncline_balance_missing{source="crm", instance="a"}', values: '0 1 1'}
      - {series: 'syncline_balance_missing{source="crm", instance="b"}', values: '0 0 0'}
      - {series: 'syncline_balance_missing{source="hr", instance="a"}', values: '0 0 0'}
    alert_rule_test:
      - {eval_time: 0m, alertname: SynclineMessagesMissing, exp_alerts: []}
      - eval_time: 1m
        alertname: SynclineMessagesMissing
        exp_alerts:
          - exp_labels: {severity: page, source: crm}
            exp_annotations:
              summary: Messages of crm were acknowledged and are not in the journal
              runbook: docs/operating/runbooks.md#synclinemessagesmissing

  - name: a suspect shard pages once, though every node tells of it
    interval: 1m
    input_series:
      - {series: 'syncline_shards_suspect{instance="a"}', values: '0 1'}
      - {series: 'syncline_shards_suspect{instance="b"}', values: '0 1'}
    alert_rule_test:
      - eval_time: 1m
        alertname: SynclineShardsSuspect
        exp_alerts:
          - exp_labels: {severity: page}
            exp_annotations:
              summary: Shards of the cluster accept nothing because acknowledged records are lost
              runbook: docs/operating/runbooks.md#synclineshardssuspect

  - name: the first dead letter and the first panic of a node raise an alert; calls that a system refused do not
    interval: 1m
    input_series:
      - {series: 'syncline_effects_total{connector="erp", operation="create_order", class="dead"}', values: '0 0 1x10'}
      - {series: 'syncline_effects_total{connector="tax", operation="commit", class="failed"}', values: '0 0 9x10'}
      - {series: 'syncline_actor_panics_total{process="order"}', values: '0 0 1x10'}
    alert_rule_test:
      - {eval_time: 1m, alertname: SynclineDeadLetters, exp_alerts: []}
      - eval_time: 3m
        alertname: SynclineDeadLetters
        exp_alerts:
          - exp_labels: {severity: ticket, connector: erp}
            exp_annotations:
              summary: Calls of erp were given up and wait for a person
              runbook: docs/operating/runbooks.md#synclinedeadletters
      - eval_time: 3m
        alertname: SynclineActorPanicked
        exp_alerts:
          - exp_labels: {severity: ticket, process: order}
            exp_annotations:
              summary: A message made an actor of order panic
              runbook: docs/operating/runbooks.md#synclineactorpanicked

  - name: an exception raises a ticket after a day and a page after a week, whichever node tells of it
    interval: 1m
    input_series:
      - {series: 'syncline_exceptions_oldest_seconds{process="order", class="hold", instance="a"}', values: '85800+60x30'}
      - {series: 'syncline_exceptions_oldest_seconds{process="order", class="hold", instance="b"}', values: '85800+60x30'}
      - {series: 'syncline_exceptions_oldest_seconds{process="supplier", class="failure"}', values: '604200+60x30'}
    alert_rule_test:
      - eval_time: 10m
        alertname: SynclineExceptionsWait
        exp_alerts:
          - exp_labels: {severity: ticket, process: supplier, class: failure}
            exp_annotations:
              summary: An exception of supplier (failure) has waited for a person for more than a day
              runbook: docs/operating/runbooks.md#synclineexceptionswait
      - {eval_time: 10m, alertname: SynclineExceptionsForgotten, exp_alerts: []}
      - eval_time: 20m
        alertname: SynclineExceptionsWait
        exp_alerts:
          - exp_labels: {severity: ticket, process: order, class: hold}
            exp_annotations:
              summary: An exception of order (hold) has waited for a person for more than a day
              runbook: docs/operating/runbooks.md#synclineexceptionswait
          - exp_labels: {severity: ticket, process: supplier, class: failure}
            exp_annotations:
              summary: An exception of supplier (failure) has waited for a person for more than a day
              runbook: docs/operating/runbooks.md#synclineexceptionswait
      - eval_time: 20m
        alertname: SynclineExceptionsForgotten
        exp_alerts:
          - exp_labels: {severity: page, process: supplier, class: failure}
            exp_annotations:
              summary: An exception of supplier (failure) has waited for a person for more than a week
              runbook: docs/operating/runbooks.md#synclineexceptionsforgotten

  - name: a system that is late for a moment raises nothing
    interval: 1m
    input_series:
      - {series: 'syncline_integration_late{kind="connector", name="tax"}', values: '0 1 1 0x10'}
      - {series: 'syncline_integration_late{kind="source", name="accounts"}', values: '0 1x10'}
    alert_rule_test:
      - eval_time: 8m
        alertname: SynclineIntegrationLate
        exp_alerts:
          - exp_labels: {severity: ticket, kind: source, name: accounts}
            exp_annotations:
              summary: The source accounts has failed for longer than its class tolerates
              runbook: docs/operating/runbooks.md#synclineintegrationlate

  - name: orders that are shipped late for an hour raise a ticket
    interval: 1m
    input_series:
      - {series: 'syncline_milestones_total{process="order", milestone="shipped", outcome="missed"}', values: '0+1x70'}
      - {series: 'syncline_milestones_total{process="order", milestone="shipped", outcome="in_time"}', values: '0+4x70'}
    alert_rule_test:
      - {eval_time: 50m, alertname: SynclineOrderShippingBurns, exp_alerts: []}
      - eval_time: 65m
        alertname: SynclineOrderShippingBurns
        exp_alerts:
          - exp_labels: {severity: ticket, process: order, milestone: shipped}
            exp_annotations:
              summary: Orders are shipped too late, more than the objective allows
              runbook: docs/operating/runbooks.md#synclineordershippingburns

  - name: an error budget is spent only when it is spent over all nodes
    interval: 1m
    input_series:
      - {series: 'syncline_slo_instances{slo="booked", outcome="bad", instance="a"}', values: '5x20 20x20'}
      - {series: 'syncline_slo_instances{slo="booked", outcome="good", instance="a"}', values: '5x41'}
      - {series: 'syncline_slo_instances{slo="booked", outcome="good", instance="b"}', values: '90x41'}
      - {series: 'syncline_slo_target_ratio{slo="booked", instance="a"}', values: '0.9x41'}
    alert_rule_test:
      - {eval_time: 20m, alertname: SynclineErrorBudgetSpent, exp_alerts: []}
      - eval_time: 40m
        alertname: SynclineErrorBudgetSpent
        exp_alerts:
          - exp_labels: {severity: ticket, slo: booked}
            exp_annotations:
              summary: The error budget of booked is spent
              runbook: docs/operating/runbooks.md#synclineerrorbudgetspent

  - name: messages between entities that wait raise a ticket; calls to a system do not raise this one
    interval: 1m
    input_series:
      - {series: 'syncline_queue_oldest_seconds{connector="entity"}', values: '0+60x20'}
      - {series: 'syncline_queue_oldest_seconds{connector="erp"}', values: '900x20'}
    alert_rule_test:
      - {eval_time: 10m, alertname: SynclineLettersWait, exp_alerts: []}
      - eval_time: 17m
        alertname: SynclineLettersWait
        exp_alerts:
          - exp_labels: {severity: ticket}
            exp_annotations:
              summary: Messages between entities have waited for more than ten minutes
              runbook: docs/operating/runbooks.md#synclineletterswait

  - name: a queue that grows raises a ticket; one that is worked off and a short one do not
    interval: 1m
    input_series:
      - {series: 'syncline_source_waiting{source="grows"}', values: '2000+100x20'}
      - {series: 'syncline_source_waiting{source="shrinks"}', values: '90000-1000x20'}
      - {series: 'syncline_source_waiting{source="short"}', values: '50x20'}
    alert_rule_test:
      - {eval_time: 10m, alertname: SynclineSourceLags, exp_alerts: []}
      - eval_time: 16m
        alertname: SynclineSourceLags
        exp_alerts:
          - exp_labels: {severity: ticket, source: grows}
            exp_annotations:
              summary: More than 1000 messages wait for the source grows, and they do not become fewer
              runbook: docs/operating/runbooks.md#synclinesourcelags

  - name: a takeover raises nothing; shards that stay without a node page
    interval: 1m
    input_series:
      - {series: 'syncline_shards_owned{instance="a"}', values: '128 128 256 256 128x5'}
      - {series: 'syncline_shards_owned{instance="b"}', values: '128 stale'}
    alert_rule_test:
      - {eval_time: 3m, alertname: SynclineShardsUnserved, exp_alerts: []}
      - eval_time: 6m
        alertname: SynclineShardsUnserved
        exp_alerts:
          - exp_labels: {severity: page}
            exp_annotations:
              summary: Some shards have no node, so their messages are refused
              runbook: docs/operating/runbooks.md#synclineshardsunserved

  - name: it pages too when no node is left
    interval: 1m
    input_series:
      - {series: 'syncline_shards_owned', values: '256 256 stale'}
    alert_rule_test:
      - {eval_time: 3m, alertname: SynclineShardsUnserved, exp_alerts: []}
      - eval_time: 4m
        alertname: SynclineShardsUnserved
        exp_alerts:
          - exp_labels: {severity: page}
            exp_annotations:
              summary: Some shards have no node, so their messages are refused
              runbook: docs/operating/runbooks.md#synclineshardsunserved

  - name: a node that has stopped raises nothing; one that runs and is not seen raises a ticket
    interval: 1m
    input_series:
      - {series: 'syncline_cluster_members{instance="a"}', values: '2x20'}
      - {series: 'syncline_cluster_members{instance="b"}', values: '2x20'}
      - {series: 'syncline_cluster_members{instance="c"}', values: '_x10 1x10'}
    alert_rule_test:
      - {eval_time: 9m, alertname: SynclineNodesCutOff, exp_alerts: []}
      - eval_time: 16m
        alertname: SynclineNodesCutOff
        exp_alerts:
          - exp_labels: {severity: ticket}
            exp_annotations:
              summary: Nodes are running but do not all see each other
              runbook: docs/operating/runbooks.md#synclinenodescutoff

  - name: a node that is down raises a ticket, unless it restarts at once
    interval: 1m
    input_series:
      - {series: 'syncline_cluster_nodes_down{instance="a"}', values: '0 1 0 0 1x10'}
    alert_rule_test:
      - {eval_time: 3m, alertname: SynclineNodeDown, exp_alerts: []}
      - eval_time: 8m
        alertname: SynclineNodeDown
        exp_alerts:
          - exp_labels: {severity: ticket}
            exp_annotations:
              summary: A node has crashed or cannot be reached
              runbook: docs/operating/runbooks.md#synclinenodedown

  - name: old gauges of one node open a ticket, and those of the reports may be older
    interval: 1m
    input_series:
      - {series: 'syncline_gauges_age_seconds{kind="store", instance="a"}', values: '0x70'}
      - {series: 'syncline_gauges_age_seconds{kind="store", instance="b"}', values: '0+60x20 0x49'}
      - {series: 'syncline_gauges_age_seconds{kind="reports", instance="a"}', values: '0+60x70'}
    alert_rule_test:
      - {eval_time: 10m, alertname: SynclineGaugesStale, exp_alerts: []}
      - eval_time: 12m
        alertname: SynclineGaugesStale
        exp_alerts:
          - exp_labels: {severity: ticket, kind: store}
            exp_annotations:
              summary: A node's gauges from the store are old, so other alerts may stay silent
              runbook: docs/operating/runbooks.md#synclinegaugesstale
      - {eval_time: 60m, alertname: SynclineGaugesStale, exp_alerts: []}
      - eval_time: 67m
        alertname: SynclineGaugesStale
        exp_alerts:
          - exp_labels: {severity: ticket, kind: reports}
            exp_annotations:
              summary: A node's gauges from the reports are old, so other alerts may stay silent
              runbook: docs/operating/runbooks.md#synclinegaugesstale

  - name: an archive that keeps failing opens a ticket
    interval: 1m
    input_series:
      - {series: 'syncline_archive_failures_total{operation="write"}', values: '0 1x29 2+1x30'}
    alert_rule_test:
      - {eval_time: 17m, alertname: SynclineArchiveFails, exp_alerts: []}
      - eval_time: 50m
        alertname: SynclineArchiveFails
        exp_alerts:
          - exp_labels: {severity: ticket}
            exp_annotations:
              summary: The archive cannot be written or read
              runbook: docs/operating/runbooks.md#synclinearchivefails

  - name: damage pages at once
    interval: 1m
    input_series:
      - {series: 'syncline_store_damage', values: '0 2'}
    alert_rule_test:
      - {eval_time: 0m, alertname: SynclineStoreDamaged, exp_alerts: []}
      - eval_time: 1m
        alertname: SynclineStoreDamaged
        exp_alerts:
          - exp_labels: {severity: page}
            exp_annotations:
              summary: A check found damage in the store
              runbook: docs/operating/runbooks.md#synclinestoredamaged

  - name: a store that does not grow opens no ticket
    interval: 1m
    input_series:
      - {series: 'syncline_store_memory_bytes{kind="limit"}', values: '30000000x100'}
      - {series: 'syncline_store_memory_bytes{kind="used"}', values: '20000000x100'}
    alert_rule_test:
      - {eval_time: 90m, alertname: SynclineStoreFillsUp, exp_alerts: []}

  - name: a store that grows by 1,440,000 bytes a day
    interval: 1m
    input_series:
      - {series: 'syncline_store_memory_bytes{kind="limit"}', values: '30000000x100'}
      - {series: 'syncline_store_memory_bytes{kind="used"}', values: '20000000+1000x100'}
    alert_rule_test:
      - eval_time: 90m
        alertname: SynclineStoreFillsUp
        exp_alerts:
          - exp_labels: {severity: ticket}
            exp_annotations:
              summary: Redis is full in 7 days
              runbook: docs/operating/runbooks.md#synclinestorefillsup

  - name: server errors for senders page; wrong signatures and a node that is not ready do not
    interval: 1m
    input_series:
      - {series: 'syncline_http_request_duration_seconds_count{route="/hooks/{source}", status="200"}', values: '0+50x30'}
      - {series: 'syncline_http_request_duration_seconds_count{route="/hooks/{source}", status="401"}', values: '0+50x30'}
      - {series: 'syncline_http_request_duration_seconds_count{route="/readyz", status="503"}', values: '0+50x30'}
      - {series: 'syncline_http_request_duration_seconds_count{route="/hooks/{source}", status="503"}', values: '_x15 20+20x15'}
    alert_rule_test:
      - {eval_time: 14m, alertname: SynclineSendersRefused, exp_alerts: []}
      - eval_time: 30m
        alertname: SynclineSendersRefused
        exp_alerts:
          - exp_labels: {severity: page}
            exp_annotations:
              summary: More than 5 % of messages are refused with 429 or a server error
              runbook: docs/operating/runbooks.md#synclinesendersrefused

  - name: webhooks that stay slow raise a ticket
    interval: 1m
    input_series:
      - {series: 'syncline_http_request_duration_seconds_bucket{route="/hooks/{source}", le="1"}', values: '0+100x20 2090+90x20'}
      - {series: 'syncline_http_request_duration_seconds_bucket{route="/hooks/{source}", le="2.5"}', values: '0+100x41'}
      - {series: 'syncline_http_request_duration_seconds_bucket{route="/hooks/{source}", le="+Inf"}', values: '0+100x41'}
    alert_rule_test:
      - {eval_time: 20m, alertname: SynclineWebhooksSlow, exp_alerts: []}
      - eval_time: 40m
        alertname: SynclineWebhooksSlow
        exp_alerts:
          - exp_labels: {severity: ticket}
            exp_annotations:
              summary: The slowest webhooks wait more than a second for their answer
              runbook: docs/operating/runbooks.md#synclinewebhooksslow

  - name: a record that differs raises a ticket; one whose call is pending does not
    interval: 1m
    input_series:
      - {series: 'syncline_reconciled_total{system="erp", process="customer", class="stale"}', values: '0+1x5'}
      - {series: 'syncline_reconciled_total{system="erp", process="customer", class="differs"}', values: '0 0 0 1 1'}
    alert_rule_test:
      - {eval_time: 2m, alertname: SynclineSystemsDisagree, exp_alerts: []}
      - eval_time: 4m
        alertname: SynclineSystemsDisagree
        exp_alerts:
          - exp_labels: {severity: ticket, system: erp, process: customer}
            exp_annotations:
              summary: Records of customer differ or are missing in erp
              runbook: docs/operating/runbooks.md#synclinesystemsdisagree

  - name: a difference in the books that stays for a day raises a ticket
    interval: 1m
    input_series:
      - {series: 'syncline_tie_out_findings{company="de", standing="open"}', values: '2x1500'}
      - {series: 'syncline_tie_out_findings{company="us", standing="not_checked"}', values: '1x1500'}
    alert_rule_test:
      - {eval_time: 23h, alertname: SynclineBooksDiffer, exp_alerts: []}
      - eval_time: 25h
        alertname: SynclineBooksDiffer
        exp_alerts:
          - exp_labels: {severity: ticket, company: de}
            exp_annotations:
              summary: The ledger differs from shop, provider or bank
              runbook: docs/operating/runbooks.md#synclinebooksdiffer

  - name: a sign-in that has ended raises a ticket
    interval: 1m
    input_series:
      - {series: 'syncline_exceptions_open{process="order", class="hold"}', values: '3x20'}
      - {series: 'syncline_exceptions_open{process="connection", class="hold"}', values: '_x10 1x10'}
    alert_rule_test:
      - {eval_time: 9m, alertname: SynclineSignInNeeded, exp_alerts: []}
      - eval_time: 16m
        alertname: SynclineSignInNeeded
        exp_alerts:
          - exp_labels: {severity: ticket}
            exp_annotations:
              summary: Somebody has to sign in to a system again
              runbook: docs/operating/runbooks.md#synclinesigninneeded

  - name: an open circuit breaker raises a ticket only while calls wait
    interval: 1m
    input_series:
      - {series: 'syncline_connector_breaker_open{connector="erp"}', values: '1x20'}
      - {series: 'syncline_queue_depth{connector="erp"}', values: '1x20'}
      - {series: 'syncline_connector_breaker_open{connector="tax"}', values: '1x20'}
      - {series: 'syncline_queue_depth{connector="tax"}', values: '0x20'}
    alert_rule_test:
      - {eval_time: 10m, alertname: SynclineSystemNotResponding, exp_alerts: []}
      - eval_time: 16m
        alertname: SynclineSystemNotResponding
        exp_alerts:
          - exp_labels: {severity: ticket, connector: erp}
            exp_annotations:
              summary: The system behind erp does not respond, and calls wait for it
              runbook: docs/operating/runbooks.md#synclinesystemnotresponding

  - name: a refused key raises a ticket
    interval: 1m
    input_series:
      - {series: 'syncline_connector_key_refused{connector="erp"}', values: '0x4 1x5'}
    alert_rule_test:
      - {eval_time: 4m, alertname: SynclineKeyRefused, exp_alerts: []}
      - eval_time: 7m
        alertname: SynclineKeyRefused
        exp_alerts:
          - exp_labels: {severity: ticket, connector: erp}
            exp_annotations:
              summary: The system behind erp refuses our key, and calls wait for a new one
              runbook: docs/operating/runbooks.md#synclinekeyrefused

  - name: a system that throttles often raises a ticket; one that does so rarely does not
    interval: 1m
    input_series:
      - {series: 'syncline_effect_attempts_total{connector="erp", outcome="ok"}', values: '0+10x40'}
      - {series: 'syncline_effect_attempts_total{connector="erp", outcome="throttled"}', values: '0+5x40'}
      - {series: 'syncline_effect_attempts_total{connector="tax", outcome="ok"}', values: '0+100x40'}
      - {series: 'syncline_effect_attempts_total{connector="tax", outcome="throttled"}', values: '0+1x40'}
    alert_rule_test:
      - {eval_time: 20m, alertname: SynclineConnectorThrottled, exp_alerts: []}
      - eval_time: 35m
        alertname: SynclineConnectorThrottled
        exp_alerts:
          - exp_labels: {severity: ticket, connector: erp}
            exp_annotations:
              summary: The system behind erp throttles more than 10 % of calls
              runbook: docs/operating/runbooks.md#synclineconnectorthrottled

  - name: calls that can wait raise a ticket only if they never become fewer
    interval: 5m
    input_series:
      - {series: 'syncline_queue_patient{connector="erp"}', values: '500x40'}
      - {series: 'syncline_queue_patient{connector="crm"}', values: '500-1x40'}
    alert_rule_test:
      - {eval_time: 2h, alertname: SynclineBackgroundCallsStall, exp_alerts: []}
      - eval_time: 3h5m
        alertname: SynclineBackgroundCallsStall
        exp_alerts:
          - exp_labels: {severity: ticket, connector: erp}
            exp_annotations:
              summary: Calls of erp that can wait have not become fewer for three hours
              runbook: docs/operating/runbooks.md#synclinebackgroundcallsstall

  - name: an old backlog raises one ticket for all nodes, and a spike that drains raises none
    interval: 1m
    input_series:
      - {series: 'syncline_intake_oldest_seconds{source="shop", instance="a"}', values: '0+60x12'}
      - {series: 'syncline_intake_oldest_seconds{source="shop", instance="b"}', values: '0+60x12'}
      - {series: 'syncline_intake_oldest_seconds{source="crm", instance="a"}', values: '0+60x7 0x4'}
    alert_rule_test:
      - {eval_time: 10m, alertname: SynclineIntakeLate, exp_alerts: []}
      - eval_time: 11m
        alertname: SynclineIntakeLate
        exp_alerts:
          - exp_labels: {severity: ticket, source: shop}
            exp_annotations:
              summary: Acknowledged webhooks of shop have waited in the intake for more than five minutes
              runbook: docs/operating/runbooks.md#synclineintakelate

  - name: an intake pages if it is nearly full or keeps refusing, but not without a limit or for one failover
    interval: 30s
    input_series:
      - {series: 'syncline_intake_bytes{source="shop"}', values: '0 85x12'}
      - {series: 'syncline_intake_limit_bytes{source="shop"}', values: '100x13'}
      - {series: 'syncline_intake_bytes{source="erp", instance="a"}', values: '50x13'}
      - {series: 'syncline_intake_bytes{source="erp", instance="b"}', values: '50x13'}
      - {series: 'syncline_intake_limit_bytes{source="erp", instance="a"}', values: '100x13'}
      - {series: 'syncline_intake_limit_bytes{source="erp", instance="b"}', values: '100x13'}
      - {series: 'syncline_intake_bytes{source="removed"}', values: '50x13'}
      - {series: 'syncline_intake_limit_bytes{source="removed"}', values: '0x13'}
      - {series: 'syncline_intake_total{source="crm", outcome="refused"}', values: '0+5x13'}
      - {series: 'syncline_intake_total{source="erp", outcome="refused"}', values: '0 0 900x11'}
      - {series: 'syncline_intake_total{source="erp", outcome="accepted"}', values: '0+900x13'}
    alert_rule_test:
      - {eval_time: 3m, alertname: SynclineIntakeFull, exp_alerts: []}
      - eval_time: 4m
        alertname: SynclineIntakeFull
        exp_alerts:
          - exp_labels: {severity: page, source: shop}
            exp_annotations:
              summary: The intake of shop is nearly full, or refuses webhooks
              runbook: docs/operating/runbooks.md#synclineintakefull
          - exp_labels: {severity: page, source: crm}
            exp_annotations:
              summary: The intake of crm is nearly full, or refuses webhooks
              runbook: docs/operating/runbooks.md#synclineintakefull
