# Tests of the rules that nodes serve as /alerts.yml, for `promtool test rules`. The series have one value every five seconds.
rule_files: [../../Sources/Runtime/WitanDashboard/Assets/alerts.yml]
evaluation_interval: 5s
tests:
  - name: a condition that holds fires, and ends
    interval: 5s
    input_series:
      - {series: 'witan_ready{instance="a"}', values: 1x120}
      - {series: 'witan_alert{instance="a", name="no_quorum"}', values: 0x11 1x24 0x84}
      - {series: 'witan_alert{instance="a", name="overloaded"}', values: 0x11 1x24 0x84}
    promql_expr_test:
      - {expr: &firing 'count by (alertname, name, member) (ALERTS{alertstate="firing"})', eval_time: 75s, exp_samples: []}
      - expr: *firing
        eval_time: 95s
        exp_samples: [&critical {labels: '{alertname="WitanCritical", name="no_quorum"}', value: 1}]
      - expr: *firing
        eval_time: 125s
        exp_samples: [*critical, {labels: '{alertname="WitanWarning", name="overloaded"}', value: 1}]
      - {expr: *firing, eval_time: 6m, exp_samples: []}

  - name: conditions that flap fire, and keep firing
    interval: 5s
    input_series:
      - {series: 'witan_ready{instance="a"}', values: 1x80}
      - series: 'witan_alert{instance="a", name="no_quorum"}'
        values: &flapping 1x3 0x3 1x3 0x3 1x3 0x3 1x3 0x3 1x3 0x3 1x3 0x3 1x3 0x3 1x3 0x3 1x3 0x3 1x3 0x3
      - {series: 'witan_alert{instance="a", name="no_tolerance"}', values: *flapping}
      - {series: 'witan_alert{instance="a", name="slow_member"}', values: *flapping}
      - {series: 'witan_member_lag_seconds{instance="a", member="r2"}', values: 0.5x79}
      - series: 'witan_member_lag_seconds{instance="a", member="r3"}'
        values: &sawtooth 0+1x7 0+1x7 0+1x7 0+1x7 0+1x7 0+1x7 0+1x7 0+1x7 0+1x7 0+1x7
      - {series: 'witan_member_lag_seconds{instance="b", member="r3"}', values: *sawtooth}
    promql_expr_test:
      - expr: *firing
        eval_time: 190s
        exp_samples: &all
          - *critical
          - {labels: '{alertname="WitanWarning", name="no_tolerance"}', value: 1}
          - {labels: '{alertname="WitanSlowMember", member="r3"}', value: 1}
      - {expr: *firing, eval_time: 355s, exp_samples: *all}
    alert_rule_test:
      - alertname: WitanSlowMember
        eval_time: 355s
        exp_alerts:
          - exp_labels: {member: r3, severity: warning}
            exp_annotations: {summary: "r3 stays behind the other members: see the runbook."}

  - name: a silent member is named, although the network tolerates further failures
    interval: 5s
    input_series:
      - {series: 'witan_ready{instance="a"}', values: 1x40}
      - {series: 'witan_alert{instance="a", name="silent_member"}', values: 1x40}
      - {series: 'witan_member_silent{instance="a", member="r5"}', values: 0x40}
      - {series: 'witan_member_silent{instance="a", member="r6"}', values: 1x40}
    promql_expr_test:
      - {expr: *firing, eval_time: 2m, exp_samples: [{labels: '{alertname="WitanSilentMember", member="r6"}', value: 1}]}

  - name: the start of a network and the restart of a member fire nothing
    interval: 5s
    input_series:
      - {series: 'witan_ready{instance="a"}', values: 0x3 1x60}
      - {series: 'witan_alert{instance="a", name="no_quorum"}', values: 1x3 0x60}
      - {series: 'witan_alert{instance="a", name="no_tolerance"}', values: 0x20 1x7 0x35}
      - {series: 'witan_member_silent{instance="a", member="r3"}', values: 0x20 1x7 0x35}
      - {series: 'witan_member_lag_seconds{instance="a", member="r3"}', values: 0x20 stale _x4 25 30 0x35}
    promql_expr_test:
      - {expr: 'count_over_time(ALERTS[5m])', eval_time: 5m, exp_samples: []}

  - name: silence fires
    interval: 5s
    input_series:
      - {series: 'witan_ready{instance="a"}', values: 1x5 stale}
    promql_expr_test:
      - {expr: *firing, eval_time: 2m, exp_samples: [{labels: '{alertname="WitanDown"}', value: 1}]}
