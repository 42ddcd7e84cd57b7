# Prometheus alerting rules for fanout. Adjust the thresholds to your traffic.
# Every process reports the same gauges, so the rules take the maximum within a job.
groups:
  - name: fanout
    rules:
      - alert: FanoutLagHigh
        expr: >-
          sum by (job, child) (max by (job, child, partition) (fanout_lag_messages)) > 10000
          unless on (job, child) fanout_throttled > 0
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.child }} is {{ $value }} events behind"
          description: Run fanout status. Raise the child's concurrency if it is too slow.

      - alert: FanoutLagNotDraining
        expr: >-
          max by (job, child) (fanout_stuck) > 0
          unless on (job, child) (fanout_store_down > 0 or fanout_rebuild_failing > 0)
          unless on (job) fanout_no_nodes > 0
        for: 2m
        labels:
          severity: critical
        annotations:
          summary: "{{ $labels.child }} is late and not catching up"
          description: Run fanout status. The child is paused, blocked or too slow, or no live node declares it.

      # Exclude a child that is meant to work off large backlogs slowly.
      - alert: FanoutThrottled
        expr: max by (job, child) (fanout_throttled) > 0
        for: 1h
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.child }} has been at its rate limit for an hour"
          description: Run fanout status. If the backlog is too large, raise the limit with fanout rate set.

      - alert: FanoutOutboxNotDraining
        expr: max by (job, lane) (fanout_outbox_stuck) > 0 unless on (job) fanout_no_nodes > 0
        for: 2m
        labels:
          severity: critical
        annotations:
          summary: "Lane {{ $labels.lane }} is not publishing"
          description: Run fanout status for the state of the relay.

      # A child with dropBehind expects losses. Any other loss also raises FanoutErrorReported.
      - alert: FanoutEventsLost
        expr: sum by (job, child) (increase(fanout_deliveries_total{outcome="lost"}[15m])) > 0
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.child }} lost events"
          description: Run fanout rebuild {{ $labels.child }}. Only a child without dropBehind keeps its unread events.

      # The gauge is also 1 during a rebuild, which is only a warning.
      - alert: FanoutNeedsRebuild
        expr: max by (job, child) (fanout_needs_rebuild) > 0 unless on (job) fanout_severity < 2
        labels:
          severity: critical
        annotations:
          summary: "{{ $labels.child }} needs a rebuild"
          description: Run fanout status for the cause, then fanout rebuild {{ $labels.child }}.

      # Events that wait for an automatic retry or a fallback raise FanoutWarningReported instead.
      # The counter covers queue instances, whose parked entities are not in the gauge. It counts dead items too, which have their own alert.
      # It applies only to queues, because a child with maxAttempts can park and release an entity between two scrapes.
      # The rule waits a minute, because one scrape can read the two gauges on either side of a refresh.
      # The range keeps a stale (NaN) sample from restarting that minute.
      - alert: FanoutEventsParked
        expr: >-
          max by (job, child) (fanout_parked_events > 0 or max_over_time(fanout_parked_events[30s]) > 0)
          unless on (job, child) max_over_time(fanout_parked_retrying[1m]) > 0
          or sum by (job, child) (increase(fanout_deliveries_total{outcome="parked"}[15m])) > 0
          and on (job, child) fanout_queue_items
          unless on (job, child) max_over_time(fanout_queue_dead_items[15m]) > 0
          unless on (job, child) max_over_time(fanout_parked_retrying[15m]) > 0
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: "{{ $labels.child }} has parked events"
          description: Run fanout parked list {{ $labels.child }}. Fix the cause, then requeue or discard them.

      # A fallback that succeeds is no problem in the status. Raise the threshold if some are normal, as declined cards are.
      - alert: FanoutFallbacksRan
        expr: sum by (job, child) (increase(fanout_fallbacks_total[15m])) > 0
        labels:
          severity: warning
        annotations:
          summary: "Events of {{ $labels.child }} used up their attempts, and its fallback ran"
          description: The log names up to three entities a minute, with their causes. Run fanout status, and check what the handler depends on.

      - alert: FanoutAuditFindings
        expr: sum by (job, audit) (max by (job, audit, kind) (fanout_audit_findings)) > 0
        for: 2m
        labels:
          severity: critical
        annotations:
          summary: "The audit {{ $labels.audit }} finds {{ $value }} wrong entries"
          description: Run fanout audit show {{ $labels.audit }}. If the expected values are right, run fanout audit repair {{ $labels.audit }}.

      # Before the first complete pass, the age counts from the audit's first start. Raise the limit for a long interval.
      - alert: FanoutAuditOverdue
        expr: max by (job, audit) (fanout_audit_pass_age_seconds) > 25 * 3600
        labels:
          severity: warning
        annotations:
          summary: "The audit {{ $labels.audit }} has completed no pass for {{ $value | humanizeDuration }}"
          description: Run fanout audit show {{ $labels.audit }}. If the pass is too slow, raise rowsPerSecond.

      - alert: FanoutAuditNotRunning
        expr: max by (job, audit) (fanout_audit_up) == 0
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "The audit {{ $labels.audit }} fails, or no node runs it"
          description: Run fanout audit show {{ $labels.audit }} for the cause. If the audit is obsolete, run fanout audit remove {{ $labels.audit }}.

      # These two cover every kind of problem. The second terms are for releases without fanout_severity.
      - alert: FanoutErrorReported
        expr: >-
          max by (job) (fanout_severity) == 2
          or max by (job) (fanout_problem_errors) > 0 unless on (job) fanout_severity
        for: 2m
        labels:
          severity: critical
        annotations:
          summary: "fanout reports that data is wrong or undeliverable"
          description: Run fanout status for the cause and the remedy.

      - alert: FanoutWarningReported
        expr: >-
          max by (job) (fanout_severity) == 1
          or max by (job) (fanout_problem_warnings) > 0 unless on (job) fanout_severity
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: "fanout reports a problem"
          description: Run fanout status for the cause and the remedy.

      - alert: FanoutStatusUnavailable
        expr: max by (job, instance) (fanout_status_up) == 0
        for: 2m
        labels:
          severity: critical
        annotations:
          summary: "{{ $labels.instance }} cannot read fanout's status"
          description: Run fanout doctor. The database is unreachable, or the connection pool is exhausted.

      - alert: FanoutStoreDown
        expr: max by (job, child) (fanout_store_down) > 0
        for: 2m
        labels:
          severity: critical
        annotations:
          summary: "Deliveries to {{ $labels.child }} keep failing"
          description: Run fanout status for the cause. Deliveries are retried, and an event that keeps failing may be parked.

      - alert: FanoutRebuildFailing
        expr: max by (job, child) (fanout_rebuild_failing) > 0
        for: 2m
        labels:
          severity: critical
        annotations:
          summary: "The rebuild of {{ $labels.child }} is failing"
          description: Run fanout status for the cause. The rebuild retries by itself.

      - alert: FanoutRetentionNear
        expr: max by (job, child) (fanout_retention_near) > 0
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.child }} is about to lose events to retention"
          description: Run fanout status. Let the child catch up, or deploy it without dropBehind.

      - alert: FanoutOrderBroken
        expr: max by (job, child) (fanout_order_broken) > 0
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.child }} may have wrong rows, because it got events out of order"
          description: Run fanout status for the cause, then fanout rebuild {{ $labels.child }}. If the child joins nothing, declare joins(false).

      - alert: FanoutQueueDeadItems
        expr: max by (job, child) (fanout_queue_dead_items) > 0
        labels:
          severity: critical
        annotations:
          summary: "{{ $labels.child }} has {{ $value }} dead items"
          description: Run fanout queue dead {{ $labels.child }}. Fix the cause, then requeue or discard them.

      - alert: FanoutQueueFilterFailing
        expr: max by (job, child) (fanout_queue_filter_failing) > 0
        for: 5m
        labels:
          severity: critical
        annotations:
          summary: "The filter of an instance of {{ $labels.child }} is failing"
          description: Run fanout queue depths {{ $labels.child }}. Fix the filter. Requeue what it parked if the retries have ended.

      # Exclude a queue whose consumers may be offline, such as devices.
      - alert: FanoutQueueUnconsumed
        expr: max by (job, child) (fanout_queue_unclaimed_seconds) > 300
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: "No consumer claims the items of an instance of {{ $labels.child }}"
          description: Run fanout queue depths {{ $labels.child }}. Start its consumer, or remove the instance.

      - alert: FanoutNodeDead
        expr: max by (job) (fanout_dead_nodes) > 0
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: "A node sends no heartbeat"
          description: Run fanout status for its name, and restart it.

      # A job that stopped reporting is remembered for a day. After that, the last term fires only if no other job reports.
      - alert: FanoutNoNodes
        expr: >-
          max by (job) (fanout_no_nodes) > 0
          or max by (job) (last_over_time(fanout_status_up[1d])) unless on (job) fanout_status_up
          or absent_over_time(fanout_status_up[1d])
        for: 2m
        labels:
          severity: critical
        annotations:
          summary: "No fanout node is running"
          description: Run fanout status, and start the application.
