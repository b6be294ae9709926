# Prometheus rules for Witan nodes. The nodes evaluate most conditions themselves, also those of their application.
#
# Many conditions come and go, for example while a slow member catches up again and again. A rule with `for` would start its wait
# anew after each pause, and never fire. So these rules count for how many seconds of the last minutes a condition has held.
groups:
  - name: witan
    rules:
      - alert: WitanCritical
        expr: 5 * count_over_time((witan_alert{name=~"no_progress|no_quorum|split_state|new_evidence"} == 1)[2m:5s]) >= 30
        labels: {severity: critical}
        annotations: {summary: "{{ $labels.name }} at {{ $labels.instance }}: see node_getAlerts and the runbook."}
      - alert: WitanWarning
        expr: 5 * count_over_time((witan_alert{name!~"no_progress|no_quorum|split_state|new_evidence", name!~"slow_member|silent_member"} == 1)[3m:5s]) >= 60
        labels: {severity: warning}
        annotations: {summary: "{{ $labels.name }} at {{ $labels.instance }}: see node_getAlerts and the runbook."}
      - alert: WitanSlowMember
        expr: 5 * count_over_time((max without (instance) (witan_member_lag_seconds) >= 2)[3m:5s]) >= 60
        labels: {severity: warning}
        annotations: {summary: "{{ $labels.member }} stays behind the other members: see the runbook."}
      - alert: WitanSilentMember
        expr: 5 * count_over_time((max without (instance) (witan_member_silent) == 1)[3m:5s]) >= 60
        labels: {severity: warning}
        annotations: {summary: "{{ $labels.member }} is down or cut off: see the runbook."}
      - alert: WitanDown
        expr: absent(witan_ready)
        for: 1m
        labels: {severity: critical}
        annotations: {summary: "No node of Witan answers."}
