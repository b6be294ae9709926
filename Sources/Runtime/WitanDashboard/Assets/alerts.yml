# Prometheus rules for Witan nodes. The nodes evaluate the conditions themselves, also those of their application.
groups:
  - name: witan
    rules:
      - alert: WitanCritical
        expr: witan_alert{name=~"no_progress|no_quorum|split_state|new_evidence"} == 1
        for: 30s
        labels: {severity: critical}
        annotations: {summary: "{{ $labels.name }} at {{ $labels.instance }}: see node_getAlerts and the runbook."}
      - alert: WitanWarning
        expr: witan_alert{name!~"no_progress|no_quorum|split_state|new_evidence"} == 1
        for: 1m
        labels: {severity: warning}
        annotations: {summary: "{{ $labels.name }} at {{ $labels.instance }}: see node_getAlerts and the runbook."}
      - alert: WitanDown
        expr: absent(witan_ready)
        for: 1m
        labels: {severity: critical}
        annotations: {summary: "No node of Witan answers."}
