# Alert rules for zctor systems, explained in docs/inspector-checks.md. After a change, run
# `promtool test rules alerts.test.yml` in this folder.
groups:
  - name: zctor
    rules:
      - alert: ZctorCheckCritical
        # The range keeps the alert pending while a problem comes and goes.
        expr: max_over_time(zctor_health_check[1m]) == 2
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "The check {{ $labels.check }} is critical on {{ $labels.instance }}"
          description: The first line of the inspector's page, or /api/health, names the cause.

      - alert: ZctorCheckWarning
        expr: zctor_health_check == 1
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "The check {{ $labels.check }} warns on {{ $labels.instance }}"
          description: The first line of the inspector's page, or /api/health, names the cause.

      - alert: ZctorNotLive
        expr: zctor_health_live == 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} needs a restart"
          description: A root supervisor has failed permanently, or the executor is stuck.

      - alert: ZctorNotReady
        expr: zctor_health_ready == 0 and zctor_health_live == 1
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has been starting or shutting down for 10 minutes"
          description: It gets no requests from Kubernetes.

      - alert: ZctorHealthMissing
        # A pod that was removed has no `up`, so a deployment does not raise this alert.
        expr: |
          max by (job, instance) (last_over_time(zctor_health_severity[1d]))
          unless on (job, instance) zctor_health_severity
          and on (job, instance) up
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} no longer reports its health"
          description: The scrape fails, or the inspector has stopped. No other alert can fire for this instance.
