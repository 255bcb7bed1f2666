# Run with `promtool test rules alerts.test.yml`.
rule_files: [alerts.yml]
evaluation_interval: 30s

tests:
  - name: healthy system with a short problem raises nothing
    interval: 30s
    input_series:
      - {series: 'up{job="shop",instance="a"}', values: 1x60}
      - {series: 'zctor_health_severity{job="shop",instance="a"}', values: 0x9 2 0x49}
      - {series: 'zctor_health_check{job="shop",instance="a",check="blocked"}', values: 0x9 2 0x49}
      - {series: 'zctor_health_live{job="shop",instance="a"}', values: 1x60}
      - {series: 'zctor_health_ready{job="shop",instance="a"}', values: 0x3 1x56}
    promql_expr_test:
      - expr: count_over_time(ALERTS{alertstate="firing"}[30m])
        eval_time: 30m
        exp_samples: []

  - name: problem that comes and goes is critical until it has ended
    interval: 30s
    input_series:
      - {series: 'zctor_health_check{job="shop",instance="a",check="blocked"}', values: 2 0 2 0 2 0 2 0x10}
    alert_rule_test:
      - alertname: ZctorCheckCritical
        eval_time: 3m
        exp_alerts:
          - exp_labels: {severity: critical, job: shop, instance: a, check: blocked}
            exp_annotations:
              summary: The check blocked is critical on a
              description: The first line of the inspector's page, or /api/health, names the cause.
      - {alertname: ZctorCheckCritical, eval_time: 5m, exp_alerts: []}

  - name: warning fires after ten minutes
    interval: 1m
    input_series:
      - {series: 'zctor_health_check{job="shop",instance="a",check="certificates"}', values: 1x15}
    alert_rule_test:
      - {alertname: ZctorCheckWarning, eval_time: 9m, exp_alerts: []}
      - {alertname: ZctorCheckCritical, eval_time: 11m, exp_alerts: []}
      - alertname: ZctorCheckWarning
        eval_time: 11m
        exp_alerts:
          - exp_labels: {severity: warning, job: shop, instance: a, check: certificates}
            exp_annotations:
              summary: The check certificates warns on a
              description: The first line of the inspector's page, or /api/health, names the cause.

  - name: dead instance needs a restart, and only a live one is reported as not ready
    interval: 1m
    input_series:
      - {series: 'zctor_health_live{job="shop",instance="dead"}', values: 0x15}
      - {series: 'zctor_health_ready{job="shop",instance="dead"}', values: 0x15}
      - {series: 'zctor_health_live{job="shop",instance="slow"}', values: 1x15}
      - {series: 'zctor_health_ready{job="shop",instance="slow"}', values: 0x15}
    alert_rule_test:
      - alertname: ZctorNotLive
        eval_time: 2m
        exp_alerts:
          - exp_labels: {severity: critical, job: shop, instance: dead}
            exp_annotations:
              summary: dead needs a restart
              description: A root supervisor has failed permanently, or the executor is stuck.
      - alertname: ZctorNotReady
        eval_time: 11m
        exp_alerts:
          - exp_labels: {severity: warning, job: shop, instance: slow}
            exp_annotations:
              summary: slow has been starting or shutting down for 10 minutes
              description: It gets no requests from Kubernetes.

  - name: silent instance fires, but neither a removed pod nor another program does
    interval: 1m
    input_series:
      - {series: 'up{job="shop",instance="silent"}', values: 1 1 0x10}
      - {series: 'zctor_health_severity{job="shop",instance="silent"}', values: 0 0 stale}
      - {series: 'up{job="shop",instance="removed"}', values: 1 1 stale}
      - {series: 'zctor_health_severity{job="shop",instance="removed"}', values: 0 0 stale}
      - {series: 'up{job="postgres",instance="db"}', values: 0x12}
    alert_rule_test:
      - alertname: ZctorHealthMissing
        eval_time: 5m
        exp_alerts:
          - exp_labels: {severity: critical, job: shop, instance: silent}
            exp_annotations:
              summary: silent no longer reports its health
              description: The scrape fails, or the inspector has stopped. No other alert can fire for this instance.

  - name: troubles of a store raise one alert for all nodes, and a flaky worker raises none
    interval: 30s
    input_series:
      - {series: 'zctor_health_check{job="shop",instance="a",check="store_history"}', values: 0 1x10 0x9}
      - {series: 'zctor_health_check{job="shop",instance="b",check="store_history"}', values: 0 1x10 0x9}
      - {series: 'zctor_durable_oldest_waiting_seconds{job="shop",instance="a",kind="Payments"}', values: 900+30x11 0x9}
      - {series: 'zctor_durable_oldest_waiting_seconds{job="shop",instance="b",kind="Payments"}', values: 900+30x11 0x9}
      - {series: 'zctor_durable_oldest_waiting_seconds{job="shop",instance="a",kind="Mail"}', values: 60x21}
      - {series: 'zctor_durable_attempts_total{job="shop",instance="a",kind="Payments",outcome="failed"}', values: 0+30x11 330x9}
      - {series: 'zctor_durable_attempts_total{job="shop",instance="a",kind="Payments",outcome="ok"}', values: 7x21}
      - {series: 'zctor_durable_attempts_total{job="shop",instance="a",kind="Mail",outcome="failed"}', values: 0+30x21}
      - {series: 'zctor_durable_attempts_total{job="shop",instance="a",kind="Mail",outcome="ok"}', values: 0+60x21}
    alert_rule_test:
      - alertname: ZctorCommitsLost
        eval_time: 1m
        exp_alerts:
          - exp_labels: {severity: critical, job: shop}
            exp_annotations:
              summary: The database of shop may have lost commits
              description: Check the changes from before the restore or fail-over, and acknowledge the loss in the inspector.
      - {alertname: ZctorCommitsLost, eval_time: 10m, exp_alerts: []}
      - alertname: ZctorStoredWorkFails
        eval_time: 5m
        exp_alerts:
          - exp_labels: {severity: critical, job: shop, kind: Payments}
            exp_annotations:
              summary: Most stored messages or jobs of Payments fail
              description: The first line of the inspector's page names the variant and the error.
      - {alertname: ZctorStoredWorkFails, eval_time: 10m, exp_alerts: []}
      - alertname: ZctorStoredWorkOld
        eval_time: 5m
        exp_alerts:
          - exp_labels: {severity: warning, job: shop, kind: Payments}
            exp_annotations:
              summary: Stored work of Payments has waited for 15 minutes
              description: If its jobs are meant to take that long, raise the limit of this rule.
      - {alertname: ZctorStoredWorkOld, eval_time: 10m, exp_alerts: []}
