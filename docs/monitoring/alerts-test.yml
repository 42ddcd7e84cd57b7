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
