# Prometheus rules for Witan nodes. The nodes evaluate these conditions themselves: see node_getAlerts.
groups:
  - name: witan
    rules:
      - alert: WitanLowAccuracy
        expr: witan_alert{name="low_accuracy"} == 1
        labels: {severity: warning}
        annotations: {summary: "Less than 95 % of a validator's latest verdicts were right."}
      - alert: WitanNoProgress
        expr: witan_alert{name="no_progress"} == 1
        labels: {severity: critical}
        annotations: {summary: "Requests wait at {{ $labels.instance }}, and no block is executed."}
      - alert: WitanNoQuorum
        expr: witan_alert{name="no_quorum"} == 1
        for: 30s
        labels: {severity: critical}
        annotations: {summary: "The members connected to {{ $labels.instance }} can't form a quorum."}
      - alert: WitanNoState
        expr: witan_alert{name="no_state"} == 1
        for: 1m
        labels: {severity: warning}
        annotations: {summary: "{{ $labels.instance }} is fetching the state, and counts as faulty."}
      - alert: WitanNewEvidence
        expr: witan_alert{name="new_evidence"} == 1
        labels: {severity: critical}
        annotations: {summary: "{{ $labels.instance }} has proof that a member is faulty: see node_getEvidence."}
      - alert: WitanLowDiskSpace
        expr: witan_alert{name="low_disk_space"} == 1
        for: 1m
        labels: {severity: warning}
        annotations: {summary: "The disk of {{ $labels.instance }} is nearly full."}
