# Tests the alert rules: promtool test rules tools/packaging/package/tests/prometheus-alerts-test.yml
#
# Each case has a value for each minute. It checks that exactly one alert fires, and not too early. The instance b is healthy.
rule_files: [../../../../docs/prometheus-alerts.yml]
evaluation_interval: 1m

tests:
  - name: ServerDown
    interval: 1m
    input_series:
      - {series: 'up{job="tinykv-store",instance="a"}', values: 0x30}
      - {series: 'up{job="tinykv-store",instance="b"}', values: 1x30}
      - {series: 'up{job="other",instance="c"}', values: 0x30}
    promql_expr_test:
      - {expr: 'ALERTS{alertstate="firing"}', eval_time: 0m, exp_samples: []}
      - expr: sum without (alertstate) (ALERTS{alertstate="firing"})
        eval_time: 1m
        exp_samples: [{labels: '{alertname="TinyKVServerDown",instance="a",job="tinykv-store",severity="warning"}', value: 1}]

  - name: JobFails
    interval: 1m
    input_series:
      - {series: 'tinykv_job_failing{instance="a",name="gc"}', values: 1x30}
      - {series: 'tinykv_job_failing{instance="b",name="gc"}', values: 0x30}
      - {series: 'tinykv_job_failing{instance="b",name="large_key"}', values: 1x30}
    promql_expr_test:
      - {expr: 'ALERTS{alertstate="firing"}', eval_time: 4m, exp_samples: []}
      - expr: sum without (alertstate) (ALERTS{alertstate="firing"})
        eval_time: 5m
        exp_samples: [{labels: '{alertname="TinyKVJobFails",instance="a",name="gc",severity="warning"}', value: 1}]

  - name: NoLeadingScheduler
    interval: 1m
    input_series:
      - {series: 'up{job="tinykv-scheduler",instance="a"}', values: 1x30}
      - {series: 'tinykv_scheduler_leads{instance="a"}', values: 0x30}
    promql_expr_test:
      - {expr: 'ALERTS{alertstate="firing"}', eval_time: 0m, exp_samples: []}
      - expr: sum without (alertstate) (ALERTS{alertstate="firing"})
        eval_time: 1m
        exp_samples: [{labels: '{alertname="TinyKVNoLeadingScheduler",severity="critical"}', value: 1}]

  - name: RegionsUnavailable
    interval: 1m
    input_series:
      - {series: 'tinykv_scheduler_regions_unavailable{instance="a"}', values: 1x30}
      - {series: 'tinykv_scheduler_regions_unavailable{instance="b"}', values: 0x30}
    promql_expr_test:
      - {expr: 'ALERTS{alertstate="firing"}', eval_time: 0m, exp_samples: []}
      - expr: sum without (alertstate) (ALERTS{alertstate="firing"})
        eval_time: 1m
        exp_samples: [{labels: '{alertname="TinyKVRegionsUnavailable",instance="a",severity="critical"}', value: 1}]

  - name: RegionsWithoutLeader
    interval: 1m
    input_series:
      - {series: 'tinykv_store_regions_without_leader{instance="a"}', values: 1x30}
      - {series: 'tinykv_store_regions_without_leader{instance="b"}', values: 0x30}
    promql_expr_test:
      - {expr: 'ALERTS{alertstate="firing"}', eval_time: 0m, exp_samples: []}
      - expr: sum without (alertstate) (ALERTS{alertstate="firing"})
        eval_time: 1m
        exp_samples: [{labels: '{alertname="TinyKVRegionsWithoutLeader",instance="a",severity="critical"}', value: 1}]

  - name: TooFewPeers
    interval: 1m
    input_series:
      - {series: 'tinykv_scheduler_regions_with_too_few_peers{instance="a"}', values: 1x30}
      - {series: 'tinykv_scheduler_regions_with_too_few_peers{instance="b"}', values: 0x30}
    promql_expr_test:
      - {expr: 'ALERTS{alertstate="firing"}', eval_time: 14m, exp_samples: []}
      - expr: sum without (alertstate) (ALERTS{alertstate="firing"})
        eval_time: 15m
        exp_samples: [{labels: '{alertname="TinyKVTooFewPeers",instance="a",severity="warning"}', value: 1}]

  - name: StoresSilent
    interval: 1m
    input_series:
      - {series: 'tinykv_scheduler_stores{state="silent"}', values: 1x2 0x27}
      - {series: 'tinykv_scheduler_stores{state="dead"}', values: 0x2 1x27}
    promql_expr_test:
      - {expr: 'ALERTS{alertstate="firing"}', eval_time: 4m, exp_samples: []}
      - expr: sum without (alertstate) (ALERTS{alertstate="firing"})
        eval_time: 5m
        exp_samples: [{labels: '{alertname="TinyKVStoresSilent",severity="warning"}', value: 1}]

  - name: StoreStopped
    interval: 1m
    input_series:
      - {series: 'tinykv_store_stopped{instance="a"}', values: 1x30}
      - {series: 'tinykv_store_stopped{instance="b"}', values: 0x30}
    promql_expr_test:
      - {expr: 'ALERTS{alertstate="firing"}', eval_time: 0m, exp_samples: []}
      - expr: sum without (alertstate) (ALERTS{alertstate="firing"})
        eval_time: 1m
        exp_samples: [{labels: '{alertname="TinyKVStoreStopped",instance="a",severity="critical"}', value: 1}]

  - name: WritesStopped
    interval: 1m
    input_series:
      - {series: 'tinykv_engine_writes_stopped{instance="a"}', values: 1x30}
      - {series: 'tinykv_engine_writes_stopped{instance="b"}', values: 0x30}
    promql_expr_test:
      - {expr: 'ALERTS{alertstate="firing"}', eval_time: 0m, exp_samples: []}
      - expr: sum without (alertstate) (ALERTS{alertstate="firing"})
        eval_time: 1m
        exp_samples: [{labels: '{alertname="TinyKVWritesStopped",instance="a",severity="critical"}', value: 1}]

  - name: DiskFull
    interval: 1m
    input_series:
      - {series: 'tinykv_store_refuses_writes{instance="a"}', values: 1x30}
      - {series: 'tinykv_store_refuses_writes{instance="b"}', values: 0x30}
    promql_expr_test:
      - {expr: 'ALERTS{alertstate="firing"}', eval_time: 0m, exp_samples: []}
      - expr: sum without (alertstate) (ALERTS{alertstate="firing"})
        eval_time: 1m
        exp_samples: [{labels: '{alertname="TinyKVDiskFull",instance="a",severity="critical"}', value: 1}]

  - name: Overloaded
    interval: 1m
    input_series:
      - {series: 'tinykv_overloaded{instance="a"}', values: 1x30}
      - {series: 'tinykv_overloaded{instance="b"}', values: 0x30}
    promql_expr_test:
      - {expr: 'ALERTS{alertstate="firing"}', eval_time: 4m, exp_samples: []}
      - expr: sum without (alertstate) (ALERTS{alertstate="firing"})
        eval_time: 5m
        exp_samples: [{labels: '{alertname="TinyKVOverloaded",instance="a",severity="warning"}', value: 1}]

  - name: RefusesConnections
    interval: 1m
    input_series:
      - {series: 'tinykv_refuses_connections{instance="a"}', values: 1x30}
      - {series: 'tinykv_refuses_connections{instance="b"}', values: 0x30}
    promql_expr_test:
      - {expr: 'ALERTS{alertstate="firing"}', eval_time: 0m, exp_samples: []}
      - expr: sum without (alertstate) (ALERTS{alertstate="firing"})
        eval_time: 1m
        exp_samples: [{labels: '{alertname="TinyKVRefusesConnections",instance="a",severity="critical"}', value: 1}]

  - name: DamagedTables
    interval: 1m
    input_series:
      - {series: 'tinykv_store_damaged_tables{instance="a"}', values: 1x30}
      - {series: 'tinykv_store_damaged_tables{instance="b"}', values: 0x30}
    promql_expr_test:
      - {expr: 'ALERTS{alertstate="firing"}', eval_time: 4m, exp_samples: []}
      - expr: sum without (alertstate) (ALERTS{alertstate="firing"})
        eval_time: 5m
        exp_samples: [{labels: '{alertname="TinyKVDamagedTables",instance="a",severity="critical"}', value: 1}]

  - name: RepeatedRepairs
    interval: 1m
    input_series:
      - {series: 'tinykv_store_repaired_tables_total{instance="a"}', values: 0 0 0 3x27}
      - {series: 'tinykv_store_repaired_tables_total{instance="b"}', values: 0 0 0 1x27}
    promql_expr_test:
      - {expr: 'ALERTS{alertstate="firing"}', eval_time: 3m, exp_samples: []}
      - expr: sum without (alertstate) (ALERTS{alertstate="firing"})
        eval_time: 4m
        exp_samples: [{labels: '{alertname="TinyKVRepeatedRepairs",instance="a",severity="warning"}', value: 1}]

  - name: SecurityFilesInvalid
    interval: 1m
    input_series:
      - {series: 'tinykv_security_files_invalid{instance="a"}', values: 1x30}
      - {series: 'tinykv_security_files_invalid{instance="b"}', values: 0x30}
    promql_expr_test:
      - {expr: 'ALERTS{alertstate="firing"}', eval_time: 4m, exp_samples: []}
      - expr: sum without (alertstate) (ALERTS{alertstate="firing"})
        eval_time: 5m
        exp_samples: [{labels: '{alertname="TinyKVSecurityFilesInvalid",instance="a",severity="warning"}', value: 1}]

  - name: CertificateExpires
    interval: 1m
    input_series:
      - {series: 'tinykv_certificate_expiry_seconds{instance="a",file="ca"}', values: 2000000-60x30}
      - {series: 'tinykv_certificate_expiry_seconds{instance="a",file="certificate"}', values: 2500000-60x30}
    promql_expr_test:
      - {expr: 'ALERTS{alertstate="firing"}', eval_time: 4m, exp_samples: []}
      - expr: sum without (alertstate) (ALERTS{alertstate="firing"})
        eval_time: 5m
        exp_samples: [{labels: '{alertname="TinyKVCertificateExpires",file="ca",instance="a",severity="warning"}', value: 1}]

  - name: CertificateExpiresToday
    interval: 1m
    input_series:
      - {series: 'tinykv_certificate_expiry_seconds{instance="a",file="ca"}', values: 80000-60x30}
      - {series: 'tinykv_certificate_expiry_seconds{instance="b",file="ca"}', values: 90000-60x30}
    promql_expr_test:
      - {expr: 'ALERTS{alertstate="firing"}', eval_time: 0m, exp_samples: []}
      - expr: sum without (alertstate) (ALERTS{alertstate="firing"})
        eval_time: 1m
        exp_samples: [{labels: '{alertname="TinyKVCertificateExpiresToday",file="ca",instance="a",severity="critical"}', value: 1}]

  - name: LogDropsLines
    interval: 1m
    input_series:
      - {series: 'tinykv_log_dropped_lines_total{instance="a"}', values: 0 0 0 7x30}
      - {series: 'tinykv_log_dropped_lines_total{instance="b"}', values: 7x30}
    promql_expr_test:
      - {expr: 'ALERTS{alertstate="firing"}', eval_time: 3m, exp_samples: []}
      - expr: sum without (alertstate) (ALERTS{alertstate="firing"})
        eval_time: 4m
        exp_samples: [{labels: '{alertname="TinyKVLogDropsLines",instance="a",severity="warning"}', value: 1}]

  - name: WritesStalled
    interval: 1m
    input_series:
      - {series: 'tinykv_engine_writes_stalled{instance="a"}', values: 1x30}
      - {series: 'tinykv_engine_writes_stalled{instance="b"}', values: 0x30}
    promql_expr_test:
      - {expr: 'ALERTS{alertstate="firing"}', eval_time: 4m, exp_samples: []}
      - expr: sum without (alertstate) (ALERTS{alertstate="firing"})
        eval_time: 5m
        exp_samples: [{labels: '{alertname="TinyKVWritesStalled",instance="a",severity="warning"}', value: 1}]

  - name: SlowSyncs
    interval: 1m
    input_series:
      - {series: 'tinykv_engine_wal_sync_seconds_total{instance="a"}', values: 0+12x30}
      - {series: 'tinykv_engine_wal_syncs_total{instance="a"}', values: 0+100x30}
      - {series: 'tinykv_engine_wal_sync_seconds_total{instance="b"}', values: 0+8x30}
      - {series: 'tinykv_engine_wal_syncs_total{instance="b"}', values: 0+100x30}
    promql_expr_test:
      - {expr: 'ALERTS{alertstate="firing"}', eval_time: 10m, exp_samples: []}
      - expr: sum without (alertstate) (ALERTS{alertstate="firing"})
        eval_time: 11m
        exp_samples: [{labels: '{alertname="TinyKVSlowSyncs",instance="a",severity="warning"}', value: 1}]

  - name: RequestsFail
    interval: 1m
    input_series:
      - {series: 'tinykv_requests_total{instance="a",outcome="ok"}', values: 0+94x30}
      - {series: 'tinykv_requests_total{instance="a",outcome="busy"}', values: 0+2x30}
      - {series: 'tinykv_requests_total{instance="a",outcome="error"}', values: 0+2x30}
      - {series: 'tinykv_requests_total{instance="a",outcome="failed"}', values: 0+2x30}
      - {series: 'tinykv_requests_total{instance="b",outcome="ok"}', values: 0+50x30}
      - {series: 'tinykv_requests_total{instance="b",outcome="region_error"}', values: 0+46x30}
      - {series: 'tinykv_requests_total{instance="b",outcome="busy"}', values: 0+4x30}
    promql_expr_test:
      - {expr: 'ALERTS{alertstate="firing"}', eval_time: 10m, exp_samples: []}
      - expr: sum without (alertstate) (ALERTS{alertstate="firing"})
        eval_time: 11m
        exp_samples: [{labels: '{alertname="TinyKVRequestsFail",instance="a",severity="warning"}', value: 1}]

  - name: the only scheduler is down, so its metrics are missing
    interval: 1m
    input_series:
      - {series: 'up{job="tinykv-scheduler",instance="a"}', values: 0x30}
    promql_expr_test:
      - expr: count(ALERTS{alertstate="firing",alertname="TinyKVNoLeadingScheduler"})
        eval_time: 1m
        exp_samples: [{labels: '{}', value: 1}]

  - name: one of two schedulers leads, and a store leaves
    interval: 1m
    input_series:
      - {series: 'up{job="tinykv-scheduler",instance="a"}', values: 1x30}
      - {series: 'up{job="tinykv-scheduler",instance="b"}', values: 1x30}
      - {series: 'tinykv_scheduler_leads{instance="a"}', values: 1x30}
      - {series: 'tinykv_scheduler_leads{instance="b"}', values: 0x30}
      - {series: 'tinykv_scheduler_stores{state="up"}', values: 3x30}
      - {series: 'tinykv_scheduler_stores{state="leaving"}', values: 1x30}
    promql_expr_test:
      - {expr: 'ALERTS{alertstate="firing"}', eval_time: 20m, exp_samples: []}

  - name: a cluster without a scheduler
    interval: 1m
    input_series:
      - {series: 'up{job="tinykv-store",instance="b"}', values: 1x30}
    promql_expr_test:
      - {expr: 'ALERTS{alertstate="firing"}', eval_time: 20m, exp_samples: []}

  - name: a server has a problem, and one of two disks fills up
    interval: 1m
    input_series:
      - {series: 'tinykv_scheduler_finding{cause="cut_off",level="problem"}', values: 1x30}
      - {series: 'tinykv_scheduler_finding{cause="little_memory",level="note"}', values: 1x30}
      - {series: 'tinykv_scheduler_finding{cause="background",level="note"}', values: 1x30}
      - {series: 'tinykv_store_free_bytes{instance="b"}', values: 1000000000x30}
      - {series: 'tinykv_store_free_bytes{instance="c"}', values: 9000000000x30}
    promql_expr_test:
      - {expr: 'ALERTS{alertstate="firing"}', eval_time: 4m, exp_samples: []}
      - expr: sum without (alertstate) (ALERTS{alertstate="firing"})
        eval_time: 5m
        exp_samples:
          - {labels: '{alertname="TinyKVServerHasProblem",cause="cut_off",level="problem",severity="warning"}', value: 1}
          - {labels: '{alertname="TinyKVResourceRunsOut",cause="little_memory",level="note",severity="warning"}', value: 1}
          - {labels: '{alertname="TinyKVDiskFillsUp",instance="b",severity="warning"}', value: 1}

  - name: one of two continuous backups has stopped
    interval: 1m
    input_series:
      - {series: 'tinykv_scheduler_backup_lag_seconds{backup="a",instance="s"}', values: 2x30}
      - {series: 'tinykv_scheduler_backup_lag_seconds{backup="b",instance="s"}', values: 2+60x30}
    promql_expr_test:
      - {expr: 'ALERTS{alertstate="firing"}', eval_time: 5m, exp_samples: []}
      - expr: sum without (alertstate) (ALERTS{alertstate="firing"})
        eval_time: 6m
        exp_samples:
          - {labels: '{alertname="TinyKVBackupBehind",backup="b",severity="warning"}', value: 1}
