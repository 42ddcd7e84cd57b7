# Test cases for alerts.yml. Run them with: promtool test rules alerts-test.yml
rule_files:
  - alerts.yml
evaluation_interval: 1m

tests:
  - name: findings are summed over kinds, but not over processes, and end with the repair
    interval: 1m
    input_series:
      - series: fanout_audit_findings{job="shop", instance="a", audit="search", kind="missing"}
        values: 0 2x5 0x3
      - series: fanout_audit_findings{job="shop", instance="b", audit="search", kind="missing"}
        values: 0 2x5 0x3
      - series: fanout_audit_findings{job="shop", instance="a", audit="search", kind="excess"}
        values: 0 1x5 0x3
      # This process cannot read the status.
      - series: fanout_audit_findings{job="shop", instance="c", audit="search", kind="excess"}
        values: NaN NaN NaN NaN NaN NaN NaN NaN
      # This audit repairs its finding within a minute.
      - series: fanout_audit_findings{job="shop", instance="a", audit="cache", kind="different"}
        values: 0 0 0 1 0x6
    alert_rule_test:
      - alertname: FanoutAuditFindings
        eval_time: 2m
      - alertname: FanoutAuditFindings
        eval_time: 3m
        exp_alerts:
          - exp_labels: {job: shop, audit: search, severity: critical}
            exp_annotations:
              summary: The audit search finds 3 wrong entries
              description: Run fanout audit show search. If the expected values are right, run fanout audit repair search.
      - alertname: FanoutAuditFindings
        eval_time: 7m

  - name: an audit is overdue from 25 hours without a complete pass until it completes one
    interval: 1m
    input_series:
      - series: fanout_audit_pass_age_seconds{job="shop", instance="a", audit="search"}
        values: 89940+60x2 10+60x2
      - series: fanout_audit_pass_age_seconds{job="shop", instance="b", audit="search"}
        values: NaN NaN NaN NaN
      - series: fanout_audit_pass_age_seconds{job="shop", instance="a", audit="cache"}
        values: 300+60x5
    alert_rule_test:
      - alertname: FanoutAuditOverdue
        eval_time: 1m
      - alertname: FanoutAuditOverdue
        eval_time: 2m
        exp_alerts:
          - exp_labels: {job: shop, audit: search, severity: warning}
            exp_annotations:
              summary: The audit search has completed no pass for 1d 1h 1m 0s
              description: Run fanout audit show search. If the pass is too slow, raise rowsPerSecond.
      - alertname: FanoutAuditOverdue
        eval_time: 3m

  - name: an audit that is down for five minutes fires, and one that is down for a deployment does not
    interval: 1m
    input_series:
      - series: fanout_audit_up{job="shop", instance="a", audit="search"}
        values: 1 0x6 1
      - series: fanout_audit_up{job="shop", instance="a", audit="cache"}
        values: 1x3 0x2 1x2
    alert_rule_test:
      - alertname: FanoutAuditNotRunning
        eval_time: 5m
      - alertname: FanoutAuditNotRunning
        eval_time: 6m
        exp_alerts:
          - exp_labels: {job: shop, audit: search, severity: warning}
            exp_annotations:
              summary: The audit search fails, or no node runs it
              description: Run fanout audit show search for the cause. If the audit is obsolete, run fanout audit remove search.
      - alertname: FanoutAuditNotRunning
        eval_time: 8m

  - name: FanoutLagHigh is quiet when healthy, fires, and stays firing
    interval: 1m
    input_series:
      - series: fanout_lag_messages{job="shop", instance="a", child="search"}
        values: 0x9 20000x90
    alert_rule_test:
      - {alertname: FanoutLagHigh, eval_time: 5m}
      - alertname: FanoutLagHigh
        eval_time: 30m
        exp_alerts: &a0
          - exp_labels: {job: "shop", child: "search", severity: "warning"}
            exp_annotations:
              summary: "search is 20000 events behind"
              description: Run fanout status. Raise the child's concurrency if it is too slow.
      - {alertname: FanoutLagHigh, eval_time: 90m, exp_alerts: *a0}

  - name: FanoutThrottled replaces FanoutLagHigh, fires after an hour, and stays firing
    interval: 1m
    input_series:
      - series: fanout_lag_messages{job="shop", instance="a", child="partner"}
        values: 0x9 20000x190
      - series: fanout_throttled{job="shop", instance="a", child="partner"}
        values: 0x9 1x190
    alert_rule_test:
      - {alertname: FanoutLagHigh, eval_time: 30m}
      - {alertname: FanoutThrottled, eval_time: 30m}
      - alertname: FanoutThrottled
        eval_time: 80m
        exp_alerts: &throttled
          - exp_labels: {job: "shop", child: "partner", severity: "warning"}
            exp_annotations:
              summary: "partner has been at its rate limit for an hour"
              description: Run fanout status. If the backlog is too large, raise the limit with fanout rate set.
      - {alertname: FanoutThrottled, eval_time: 180m, exp_alerts: *throttled}

  - name: FanoutLagNotDraining is quiet when healthy, fires, and stays firing
    interval: 1m
    input_series:
      - series: fanout_stuck{job="shop", instance="a", child="search"}
        values: 0x9 1x90
    alert_rule_test:
      - {alertname: FanoutLagNotDraining, eval_time: 5m}
      - alertname: FanoutLagNotDraining
        eval_time: 30m
        exp_alerts: &a1
          - exp_labels: {job: "shop", child: "search", severity: "critical"}
            exp_annotations:
              summary: "search is late and not catching up"
              description: Run fanout status. The child is paused, blocked or too slow, or no live node declares it.
      - {alertname: FanoutLagNotDraining, eval_time: 90m, exp_alerts: *a1}

  - name: FanoutOutboxNotDraining is quiet when healthy, fires, and stays firing
    interval: 1m
    input_series:
      - series: fanout_outbox_stuck{job="shop", instance="a", lane="0"}
        values: 0x9 1x90
    alert_rule_test:
      - {alertname: FanoutOutboxNotDraining, eval_time: 5m}
      - alertname: FanoutOutboxNotDraining
        eval_time: 30m
        exp_alerts: &a2
          - exp_labels: {job: "shop", lane: "0", severity: "critical"}
            exp_annotations:
              summary: "Lane 0 is not publishing"
              description: Run fanout status for the state of the relay.
      - {alertname: FanoutOutboxNotDraining, eval_time: 90m, exp_alerts: *a2}

  - name: FanoutNeedsRebuild is quiet when healthy, fires, and stays firing
    interval: 1m
    input_series:
      - series: fanout_needs_rebuild{job="shop", instance="a", child="search"}
        values: 0x9 1x90
    alert_rule_test:
      - {alertname: FanoutNeedsRebuild, eval_time: 5m}
      - alertname: FanoutNeedsRebuild
        eval_time: 30m
        exp_alerts: &a3
          - exp_labels: {job: "shop", child: "search", severity: "critical"}
            exp_annotations:
              summary: "search needs a rebuild"
              description: Run fanout status for the cause, then fanout rebuild search.
      - {alertname: FanoutNeedsRebuild, eval_time: 90m, exp_alerts: *a3}

  - name: FanoutEventsParked is quiet when healthy, fires, and stays firing
    interval: 1m
    input_series:
      - series: fanout_parked_events{job="shop", instance="a", child="search"}
        values: 0x9 1x90
    alert_rule_test:
      - {alertname: FanoutEventsParked, eval_time: 5m}
      - alertname: FanoutEventsParked
        eval_time: 30m
        exp_alerts: &a4
          - exp_labels: {job: "shop", child: "search", severity: "critical"}
            exp_annotations:
              summary: "search has parked events"
              description: Run fanout parked list search. Fix the cause, then requeue or discard them.
      - {alertname: FanoutEventsParked, eval_time: 90m, exp_alerts: *a4}

  - name: FanoutEventsParked fires only once the automatic retries have ended
    interval: 1m
    input_series:
      - series: fanout_parked_events{job="shop", instance="a", child="search"}
        values: 0x9 1x90
      - series: fanout_deliveries_total{job="shop", instance="a", child="search", outcome="parked"}
        values: 0x9 1+1x90
      - series: fanout_parked_retrying{job="shop", instance="a", child="search"}
        values: 0x9 1x30 0x59
    alert_rule_test:
      - {alertname: FanoutEventsParked, eval_time: 30m}
      - {alertname: FanoutEventsParked, eval_time: 43m, exp_alerts: *a4}

  - name: an entity that is parked and released between two scrapes pages nobody
    interval: 1m
    input_series:
      - series: fanout_deliveries_total{job="shop", instance="a", child="charge", outcome="parked"}
        values: 0x9 1x30
      - series: fanout_parked_events{job="shop", instance="a", child="charge"}
        values: 0x40
      - series: fanout_parked_retrying{job="shop", instance="a", child="charge"}
        values: 0x40
      - series: fanout_fallbacks_total{job="shop", instance="a", child="charge"}
        values: 0x40
    promql_expr_test:
      - expr: count_over_time(ALERTS{alertstate="firing", severity="critical", child="charge"}[1h])
        eval_time: 40m
        exp_samples: []

  - name: an entity that waits for its retries and its fallback pages nobody
    interval: 1m
    input_series:
      - series: fanout_deliveries_total{job="shop", instance="a", child="charge", outcome="parked"}
        values: 0x9 1x30
      - series: fanout_parked_events{job="shop", instance="a", child="charge"}
        values: 0x9 1x2 0x27
      - series: fanout_parked_retrying{job="shop", instance="a", child="charge"}
        values: 0x9 1x2 0x27
      - series: fanout_fallbacks_total{job="shop", instance="a", child="charge"}
        values: 0x12 1x27
    promql_expr_test:
      - expr: count_over_time(ALERTS{alertstate="firing", severity="critical", child="charge"}[1h])
        eval_time: 40m
        exp_samples: []

  - name: a fallback after every first failure pages nobody
    interval: 1m
    input_series:
      - series: fanout_deliveries_total{job="shop", instance="a", child="charge", outcome="parked"}
        values: 0x9 5+5x30
      - series: fanout_parked_events{job="shop", instance="a", child="charge"}
        values: 0x40
      - series: fanout_parked_retrying{job="shop", instance="a", child="charge"}
        values: 0x40
      - series: fanout_fallbacks_total{job="shop", instance="a", child="charge"}
        values: 0x9 5+5x30
    promql_expr_test:
      - expr: count_over_time(ALERTS{alertstate="firing", severity="critical", child="charge"}[1h])
        eval_time: 40m
        exp_samples: []

  - name: a scrape that reads the gauges on either side of a refresh pages nobody
    interval: 1m
    input_series:
      - series: fanout_deliveries_total{job="shop", instance="a", child="charge", outcome="parked"}
        values: 0x9 1x30
      - series: fanout_parked_events{job="shop", instance="a", child="charge"}
        values: 0x9 1 0x29
      - series: fanout_parked_retrying{job="shop", instance="a", child="charge"}
        values: 0x40
      - series: fanout_fallbacks_total{job="shop", instance="a", child="charge"}
        values: 0x9 1x30
    promql_expr_test:
      - expr: count_over_time(ALERTS{alertstate="firing", severity="critical", child="charge"}[1h])
        eval_time: 40m
        exp_samples: []

  - name: an event that uses up its attempts without a fallback pages
    interval: 1m
    input_series:
      - series: fanout_deliveries_total{job="shop", instance="a", child="charge", outcome="parked"}
        values: 0x9 1x30
      - series: fanout_parked_events{job="shop", instance="a", child="charge"}
        values: 0x9 1x30
      - series: fanout_parked_retrying{job="shop", instance="a", child="charge"}
        values: 0x40
      - series: fanout_fallbacks_total{job="shop", instance="a", child="charge"}
        values: 0x40
    alert_rule_test:
      - {alertname: FanoutEventsParked, eval_time: 9m}
      - alertname: FanoutEventsParked
        eval_time: 11m
        exp_alerts: &exhausted
          - exp_labels: {job: "shop", child: "charge", severity: "critical"}
            exp_annotations:
              summary: "charge has parked events"
              description: Run fanout parked list charge. Fix the cause, then requeue or discard them.
      - {alertname: FanoutEventsParked, eval_time: 40m, exp_alerts: *exhausted}

  - name: a fallback that fails for good pages, also while other fallbacks succeed
    interval: 1m
    input_series:
      - series: fanout_deliveries_total{job="shop", instance="a", child="charge", outcome="parked"}
        values: 0x9 1+1x30
      - series: fanout_parked_events{job="shop", instance="a", child="charge"}
        values: 0x9 1x30
      - series: fanout_parked_retrying{job="shop", instance="a", child="charge"}
        values: 0x9 1x9 0x20
      - series: fanout_fallbacks_total{job="shop", instance="a", child="charge"}
        values: 0x10 1+1x29
    alert_rule_test:
      - {alertname: FanoutEventsParked, eval_time: 19m}
      - {alertname: FanoutEventsParked, eval_time: 22m, exp_alerts: *exhausted}
      - {alertname: FanoutEventsParked, eval_time: 40m, exp_alerts: *exhausted}

  - name: a parked event pages although one sample in each minute is stale
    interval: 15s
    input_series:
      - series: fanout_parked_events{job="shop", instance="a", child="search"}
        values: 1 1 1 NaN 1 1 1 NaN 1 1 1 NaN 1 1 1 NaN 1 1 1 NaN 1
    alert_rule_test:
      - {alertname: FanoutEventsParked, eval_time: 285s, exp_alerts: *a4}

  - name: an entity that a queue instance parks pages through the counter
    interval: 1m
    input_series:
      - series: fanout_deliveries_total{job="shop", instance="a", child="search", outcome="parked"}
        values: 0x9 1x30
      - series: fanout_parked_events{job="shop", instance="a", child="search"}
        values: 0x40
      - series: fanout_queue_items{job="shop", instance="a", child="search"}
        values: 0x40
      - series: fanout_queue_dead_items{job="shop", instance="a", child="search"}
        values: 0x40
    alert_rule_test:
      - {alertname: FanoutEventsParked, eval_time: 9m}
      - {alertname: FanoutEventsParked, eval_time: 11m, exp_alerts: *a4}

  - name: FanoutFallbacksRan fires for one fallback in any process, and ends after 15 minutes
    interval: 1m
    input_series:
      - series: fanout_fallbacks_total{job="shop", instance="a", child="charge"}
        values: 0x40
      - series: fanout_fallbacks_total{job="shop", instance="b", child="charge"}
        values: 0x9 1x30
    alert_rule_test:
      - {alertname: FanoutFallbacksRan, eval_time: 9m}
      - alertname: FanoutFallbacksRan
        eval_time: 10m
        exp_alerts:
          - exp_labels: {job: "shop", child: "charge", severity: "warning"}
            exp_annotations:
              summary: "Events of charge used up their attempts, and its fallback ran"
              description: The log names up to three entities a minute, with their causes. Run fanout status, and check what the handler depends on.
      - {alertname: FanoutFallbacksRan, eval_time: 26m}

  - name: FanoutErrorReported is quiet when healthy, fires, and stays firing
    interval: 1m
    input_series:
      - series: fanout_problem_errors{job="shop", instance="a"}
        values: 0x9 1x90
    alert_rule_test:
      - {alertname: FanoutErrorReported, eval_time: 5m}
      - alertname: FanoutErrorReported
        eval_time: 30m
        exp_alerts: &a5
          - exp_labels: {job: "shop", severity: "critical"}
            exp_annotations:
              summary: "fanout reports that data is wrong or undeliverable"
              description: Run fanout status for the cause and the remedy.
      - {alertname: FanoutErrorReported, eval_time: 90m, exp_alerts: *a5}

  - name: FanoutWarningReported is quiet when healthy, fires, and stays firing
    interval: 1m
    input_series:
      - series: fanout_problem_warnings{job="shop", instance="a"}
        values: 0x9 1x90
    alert_rule_test:
      - {alertname: FanoutWarningReported, eval_time: 5m}
      - alertname: FanoutWarningReported
        eval_time: 30m
        exp_alerts: &a6
          - exp_labels: {job: "shop", severity: "warning"}
            exp_annotations:
              summary: "fanout reports a problem"
              description: Run fanout status for the cause and the remedy.
      - {alertname: FanoutWarningReported, eval_time: 90m, exp_alerts: *a6}

  - name: the worst severity overrides the gauges for probes
    interval: 1m
    input_series:
      - series: fanout_severity{job="shop", instance="a"}
        values: 1x29 2x30
      - series: fanout_problem_errors{job="shop", instance="a"}
        values: 1x29 0x30
      - series: fanout_problem_warnings{job="shop", instance="a"}
        values: 0x29 1x30
      - series: fanout_needs_rebuild{job="shop", instance="a", child="search"}
        values: 1x60
    alert_rule_test:
      - {alertname: FanoutErrorReported, eval_time: 20m}
      - {alertname: FanoutNeedsRebuild, eval_time: 20m}
      - {alertname: FanoutWarningReported, eval_time: 20m, exp_alerts: *a6}
      - {alertname: FanoutWarningReported, eval_time: 50m}
      - {alertname: FanoutErrorReported, eval_time: 50m, exp_alerts: *a5}
      - {alertname: FanoutNeedsRebuild, eval_time: 50m, exp_alerts: *a3}

  - name: FanoutStoreDown is quiet when healthy, fires, and stays firing
    interval: 1m
    input_series:
      - series: fanout_store_down{job="shop", instance="a", child="search"}
        values: 0x9 1x90
    alert_rule_test:
      - {alertname: FanoutStoreDown, eval_time: 5m}
      - alertname: FanoutStoreDown
        eval_time: 30m
        exp_alerts: &a7
          - exp_labels: {job: "shop", child: "search", severity: "critical"}
            exp_annotations:
              summary: "Deliveries to search keep failing"
              description: Run fanout status for the cause. Deliveries are retried, and an event that keeps failing may be parked.
      - {alertname: FanoutStoreDown, eval_time: 90m, exp_alerts: *a7}

  - name: FanoutRebuildFailing is quiet when healthy, fires, and stays firing
    interval: 1m
    input_series:
      - series: fanout_rebuild_failing{job="shop", instance="a", child="search"}
        values: 0x9 1x90
    alert_rule_test:
      - {alertname: FanoutRebuildFailing, eval_time: 5m}
      - alertname: FanoutRebuildFailing
        eval_time: 30m
        exp_alerts: &a8
          - exp_labels: {job: "shop", child: "search", severity: "critical"}
            exp_annotations:
              summary: "The rebuild of search is failing"
              description: Run fanout status for the cause. The rebuild retries by itself.
      - {alertname: FanoutRebuildFailing, eval_time: 90m, exp_alerts: *a8}

  - name: FanoutRetentionNear is quiet when healthy, fires, and stays firing
    interval: 1m
    input_series:
      - series: fanout_retention_near{job="shop", instance="a", child="search"}
        values: 0x9 1x90
    alert_rule_test:
      - {alertname: FanoutRetentionNear, eval_time: 5m}
      - alertname: FanoutRetentionNear
        eval_time: 30m
        exp_alerts: &a9
          - exp_labels: {job: "shop", child: "search", severity: "warning"}
            exp_annotations:
              summary: "search is about to lose events to retention"
              description: Run fanout status. Let the child catch up, or deploy it without dropBehind.
      - {alertname: FanoutRetentionNear, eval_time: 90m, exp_alerts: *a9}

  - name: FanoutOrderBroken is quiet when healthy, fires, and ends with the warning
    interval: 1m
    input_series:
      - series: fanout_order_broken{job="shop", instance="a", child="revenue"}
        values: 0x9 1x90 0x20
    alert_rule_test:
      - {alertname: FanoutOrderBroken, eval_time: 5m}
      - alertname: FanoutOrderBroken
        eval_time: 30m
        exp_alerts: &order
          - exp_labels: {job: "shop", child: "revenue", severity: "warning"}
            exp_annotations:
              summary: "revenue may have wrong rows, because it got events out of order"
              description: Run fanout status for the cause, then fanout rebuild revenue. If the child joins nothing, declare joins(false).
      - {alertname: FanoutOrderBroken, eval_time: 90m, exp_alerts: *order}
      - {alertname: FanoutOrderBroken, eval_time: 110m}

  - name: FanoutQueueDeadItems is quiet when healthy, fires, and stays firing
    interval: 1m
    input_series:
      - series: fanout_queue_dead_items{job="shop", instance="a", child="search"}
        values: 0x9 3x90
    alert_rule_test:
      - {alertname: FanoutQueueDeadItems, eval_time: 5m}
      - alertname: FanoutQueueDeadItems
        eval_time: 30m
        exp_alerts: &a10
          - exp_labels: {job: "shop", child: "search", severity: "critical"}
            exp_annotations:
              summary: "search has 3 dead items"
              description: Run fanout queue dead search. Fix the cause, then requeue or discard them.
      - {alertname: FanoutQueueDeadItems, eval_time: 90m, exp_alerts: *a10}

  - name: FanoutQueueFilterFailing is quiet when healthy, fires, and stays firing
    interval: 1m
    input_series:
      - series: fanout_queue_filter_failing{job="shop", instance="a", child="search"}
        values: 0x9 1x90
    alert_rule_test:
      - {alertname: FanoutQueueFilterFailing, eval_time: 12m}
      - alertname: FanoutQueueFilterFailing
        eval_time: 30m
        exp_alerts: &filter
          - exp_labels: {job: "shop", child: "search", severity: "critical"}
            exp_annotations:
              summary: "The filter of an instance of search is failing"
              description: Run fanout queue depths search. Fix the filter. Requeue what it parked if the retries have ended.
      - {alertname: FanoutQueueFilterFailing, eval_time: 90m, exp_alerts: *filter}

  - name: FanoutQueueUnconsumed is quiet when healthy, fires, and stays firing
    interval: 1m
    input_series:
      - series: fanout_queue_unclaimed_seconds{job="shop", instance="a", child="search"}
        values: 0x9 400x90
    alert_rule_test:
      - {alertname: FanoutQueueUnconsumed, eval_time: 5m}
      - alertname: FanoutQueueUnconsumed
        eval_time: 30m
        exp_alerts: &a11
          - exp_labels: {job: "shop", child: "search", severity: "warning"}
            exp_annotations:
              summary: "No consumer claims the items of an instance of search"
              description: Run fanout queue depths search. Start its consumer, or remove the instance.
      - {alertname: FanoutQueueUnconsumed, eval_time: 90m, exp_alerts: *a11}

  - name: FanoutNodeDead is quiet when healthy, fires, and stays firing
    interval: 1m
    input_series:
      - series: fanout_dead_nodes{job="shop", instance="a"}
        values: 0x9 1x90
    alert_rule_test:
      - {alertname: FanoutNodeDead, eval_time: 5m}
      - alertname: FanoutNodeDead
        eval_time: 30m
        exp_alerts: &a12
          - exp_labels: {job: "shop", severity: "warning"}
            exp_annotations:
              summary: "A node sends no heartbeat"
              description: Run fanout status for its name, and restart it.
      - {alertname: FanoutNodeDead, eval_time: 90m, exp_alerts: *a12}

  - name: FanoutEventsLost is quiet when healthy, fires, and stays firing
    interval: 1m
    input_series:
      - series: fanout_deliveries_total{job="shop", instance="a", child="search", outcome="lost"}
        values: 0x9 1+1x90
    alert_rule_test:
      - {alertname: FanoutEventsLost, eval_time: 5m}
      - alertname: FanoutEventsLost
        eval_time: 30m
        exp_alerts: &a13
          - exp_labels: {job: "shop", child: "search", severity: "warning"}
            exp_annotations:
              summary: "search lost events"
              description: Run fanout rebuild search. Only a child without dropBehind keeps its unread events.
      - {alertname: FanoutEventsLost, eval_time: 90m, exp_alerts: *a13}

  - name: FanoutStatusUnavailable is quiet when healthy, fires, and stays firing
    interval: 1m
    input_series:
      - series: fanout_status_up{job="shop", instance="a"}
        values: 1x9 0x90
    alert_rule_test:
      - {alertname: FanoutStatusUnavailable, eval_time: 5m}
      - alertname: FanoutStatusUnavailable
        eval_time: 30m
        exp_alerts: &a14
          - exp_labels: {job: "shop", instance: "a", severity: "critical"}
            exp_annotations:
              summary: "a cannot read fanout's status"
              description: Run fanout doctor. The database is unreachable, or the connection pool is exhausted.
      - {alertname: FanoutStatusUnavailable, eval_time: 90m, exp_alerts: *a14}

  - name: a job whose series end fires while another job reports
    interval: 1m
    input_series:
      - series: fanout_status_up{job="shop", instance="a"}
        values: 1x9 stale
      - series: fanout_status_up{job="other", instance="a"}
        values: 1x100
    alert_rule_test:
      - {alertname: FanoutNoNodes, eval_time: 5m}
      - alertname: FanoutNoNodes
        eval_time: 30m
        exp_alerts: &a15
          - exp_labels: {job: "shop", severity: "critical"}
            exp_annotations:
              summary: "No fanout node is running"
              description: Run fanout status, and start the application.
      - {alertname: FanoutNoNodes, eval_time: 90m, exp_alerts: *a15}

  - name: a process that is not a node reports that none runs
    interval: 1m
    input_series:
      - series: fanout_status_up{job="shop", instance="a"}
        values: 1x100
      - series: fanout_no_nodes{job="shop", instance="a"}
        values: 0x9 1x90
    alert_rule_test:
      - {alertname: FanoutNoNodes, eval_time: 5m}
      - alertname: FanoutNoNodes
        eval_time: 30m
        exp_alerts: &a16
          - exp_labels: {job: "shop", severity: "critical"}
            exp_annotations:
              summary: "No fanout node is running"
              description: Run fanout status, and start the application.
      - {alertname: FanoutNoNodes, eval_time: 90m, exp_alerts: *a16}

  - name: a store that is down fires only its own alert
    interval: 1m
    input_series:
      - series: fanout_stuck{job="shop", instance="a", child="search"}
        values: 1x30
      - series: fanout_store_down{job="shop", instance="a", child="search"}
        values: 1x30
    alert_rule_test:
      - {alertname: FanoutLagNotDraining, eval_time: 5m}
      - {alertname: FanoutLagNotDraining, eval_time: 20m}

  - name: a dead item fires only its own alert
    interval: 1m
    input_series:
      - series: fanout_deliveries_total{job="shop", instance="a", child="search", outcome="parked"}
        values: 0x9 1x20
      - series: fanout_queue_dead_items{job="shop", instance="a", child="search"}
        values: 0x9 1x20
      - series: fanout_queue_items{job="shop", instance="a", child="search"}
        values: 0x30
    alert_rule_test:
      - {alertname: FanoutEventsParked, eval_time: 5m}
      - {alertname: FanoutEventsParked, eval_time: 20m}

  - name: no series at all fires
    interval: 1m
    alert_rule_test:
      - alertname: FanoutNoNodes
        eval_time: 30m
        exp_alerts:
          - exp_labels: {severity: critical}
            exp_annotations:
              summary: No fanout node is running
              description: Run fanout status, and start the application.
