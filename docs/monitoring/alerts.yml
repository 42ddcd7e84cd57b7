# Prometheus alerting rules for fanout. Adjust the thresholds to your traffic.
# Every process reports the same gauges, so the rules take the maximum within a job.
groups:
  - name: fanout
    rules:
      - alert: FanoutLagHigh
        expr: sum by (job, child) (max by (job, child, partition) (fanout_lag_messages)) > 10000
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.child }} is {{ $value }} events behind"
          description: Check the child's latency and failures. Raise its concurrency if it is too slow.

      - alert: FanoutLagNotDraining
        expr: max by (job, child) (fanout_stuck) > 0
        for: 2m
        labels:
          severity: critical
        annotations:
          summary: "{{ $labels.child }} is late and not catching up"
          description: The child is failing, paused or too slow, or no live node declares it. The view fanout.lag shows its owner and last error.

      - alert: FanoutOutboxNotDraining
        expr: max by (job, lane) (fanout_outbox_stuck) > 0
        for: 2m
        labels:
          severity: critical
        annotations:
          summary: "Lane {{ $labels.lane }} is not publishing"
          description: Check that at least one process has started the engine.

      - alert: FanoutEventsLost
        expr: sum by (job, child) (increase(fanout_deliveries_total{outcome="lost"}[15m])) > 0
        labels:
          severity: critical
        annotations:
          summary: "{{ $labels.child }} lost events"
          description: Retention removed events before the child read them. Rebuild the child, and consider a longer retention.

      - alert: FanoutNeedsRebuild
        expr: max by (job, child) (fanout_needs_rebuild) > 0
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.child }} needs a rebuild"
          description: The child lost events, the database was restored, or a drill found a difference.

      # The counter also covers queue instances, whose parked entities and dead items are not in the gauge.
      - alert: FanoutEventsParked
        expr: >-
          max by (job, child) (fanout_parked_events) > 0
          or sum by (job, child) (increase(fanout_deliveries_total{outcome="parked"}[15m])) > 0
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.child }} has parked events"
          description: Fix the cause, then requeue or discard them.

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

      - alert: FanoutErrorReported
        expr: max by (job) (fanout_problem_errors) > 0
        labels:
          severity: critical
        annotations:
          summary: "fanout reports that data is wrong or undeliverable"
          description: Run fanout status for the cause and the remedy.

      - alert: FanoutWarningReported
        expr: max by (job) (fanout_problem_warnings) > 0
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
          description: The database is unreachable or the connection pool is exhausted. This process reports NaN for the other gauges.
