# Alert rules for zctor systems, explained in docs/observing/inspector-checks.md. After a change, run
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

      - alert: ZctorCommitsLost
        # The check only warns, because the service works, but someone has to look at the data now.
        expr: max by (job) (zctor_health_check{check="store_history"}) > 0
        labels: {severity: critical}
        annotations:
          summary: "The database of {{ $labels.job }} may have lost commits"
          description: Check the changes from before the restore or fail-over, and acknowledge the loss in the inspector.

      - alert: ZctorStoredWorkFails
        # No caller sees these failures, and the messages give up after about 7 minutes.
        expr: |
          sum by (job, kind) (rate(zctor_durable_attempts_total{outcome="failed"}[2m]))
          > 4 * sum by (job, kind) (rate(zctor_durable_attempts_total{outcome="ok"}[2m])) + 0.05
        for: 3m
        labels: {severity: critical}
        annotations:
          summary: "Most stored messages or jobs of {{ $labels.kind }} fail"
          description: The first line of the inspector's page names the variant and the error.

      - alert: ZctorStoredWorkOld
        # No check reports a job that may simply be a long one. Each node exports the same age.
        expr: max by (job, kind) (zctor_durable_oldest_waiting_seconds) > 900
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "Stored work of {{ $labels.kind }} has waited for 15 minutes"
          description: If its jobs are meant to take that long, raise the limit of this rule.
