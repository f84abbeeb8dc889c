# Which alerts of docs/alerts fire at what time: all of them, so that none fires wrongly. AlertsTest runs this, or:
#   promtool test rules src/test/resources/alerts/vertx-mesh.test.yml
# 4x2 is 4 at first and at two more scrapes. A series ends with `stale`: so Prometheus notes that its target is gone, or has it no more.
rule_files: [../../../../docs/alerts/vertx-mesh.rules.yml]
evaluation_interval: 30s

tests:
  - name: A mesh lacks two ranks, until they are back. The mesh of that name in another cluster is whole.
    interval: 1m
    input_series:
      - {series: 'vertx_mesh_ranks_desired{cluster="a", mesh="pi", resident="true"}', values: 4x22}
      - {series: 'vertx_mesh_ranks{cluster="a", mesh="pi", status="running"}', values: 4x2 2x9 4x9}
      - {series: 'vertx_mesh_ranks{cluster="a", mesh="pi", status="stopped"}', values: 0x2 2x9 0x9}
      - {series: 'vertx_mesh_ranks_desired{cluster="b", mesh="pi", resident="true"}', values: 4x22}
      - {series: 'vertx_mesh_ranks{cluster="b", mesh="pi", status="running"}', values: 4x22}
    promql_expr_test:
      - {expr: &firing 'count by (alertname, cluster, mesh, cause, instance, host) (ALERTS{alertstate="firing"})', eval_time: 4m, exp_samples: []}
      - {expr: *firing, eval_time: 6m, exp_samples: [{labels: '{alertname="MeshBelowStrength", cluster="a", mesh="pi"}', value: 1}]}
      - {expr: *firing, eval_time: 14m, exp_samples: []}

  - name: Ranks are given up, and started again later.
    interval: 1m
    input_series:
      - {series: 'vertx_mesh_ranks_given_up{mesh="pi"}', values: 0x2 2x9 0x9}
    promql_expr_test:
      - {expr: *firing, eval_time: 2m, exp_samples: []}
      - {expr: *firing, eval_time: 4m, exp_samples: [{labels: '{alertname="MeshRanksGivenUp", mesh="pi"}', value: 1}]}
      - {expr: *firing, eval_time: 14m, exp_samples: []}

  - name: A mesh is stopped after one of its ranks has failed. It is shown for a minute.
    interval: 30s
    input_series:
      - {series: 'vertx_mesh_ranks_desired{mesh="pi", resident="true"}', values: 4x4 0x2 stale}
      - {series: 'vertx_mesh_ranks{mesh="pi", status="running"}', values: 4x3 3 0x2 stale}
      - {series: 'vertx_mesh_ranks{mesh="pi", status="stopped"}', values: 0x4 3x2 stale}
      - {series: 'vertx_mesh_ranks{mesh="pi", status="failed"}', values: 0x3 1x3 stale}
    promql_expr_test:
      - {expr: &ever 'count by (alertname, cluster, mesh, cause) (last_over_time(ALERTS{alertstate="firing"}[1h]))', eval_time: 30m, exp_samples: []}

  - name: The proc mesh below a mesh is stopped, which ends that as well.
    interval: 30s
    input_series:
      - {series: 'vertx_mesh_ranks_desired{mesh="pi", resident="true"}', values: 4x7 stale}
      - {series: 'vertx_mesh_ranks{mesh="pi", status="running"}', values: 4x4 0x2 stale}
      - {series: 'vertx_mesh_ranks{mesh="pi", status="stopped"}', values: 0x4 4x2 stale}
    promql_expr_test:
      - {expr: *ever, eval_time: 30m, exp_samples: []}

  - name: All ranks fail, and the mesh is no longer shown after a minute. Ten minutes later it is spawned again, on another host.
    interval: 30s
    input_series:
      - {series: 'vertx_mesh_ranks_desired{cluster="a", mesh="pi", resident="false", instance="1"}', values: 4x6 stale}
      - {series: 'vertx_mesh_ranks{cluster="a", mesh="pi", status="running", instance="1"}', values: 4x4 0x1 stale}
      - {series: 'vertx_mesh_ranks{cluster="a", mesh="pi", status="failed", instance="1"}', values: 0x4 4x1 stale}
      - {series: 'vertx_mesh_ranks_desired{cluster="a", mesh="pi", resident="false", instance="2"}', values: _x25 4x9}
      - {series: 'vertx_mesh_ranks{cluster="a", mesh="pi", status="running", instance="2"}', values: _x25 4x9}
      - {series: 'vertx_mesh_ranks{cluster="a", mesh="pi", status="failed", instance="2"}', values: _x25 0x9}
      - {series: 'vertx_mesh_ranks_desired{cluster="b", mesh="pi", resident="false"}', values: 4x40}
      - {series: 'vertx_mesh_ranks{cluster="b", mesh="pi", status="running"}', values: 4x40}
      - {series: 'vertx_mesh_ranks{cluster="b", mesh="pi", status="failed"}', values: 0x40}
    promql_expr_test:
      - {expr: *firing, eval_time: 4m, exp_samples: [{labels: '{alertname="MeshHasNoRankLeft", cluster="a", mesh="pi"}', value: 1}]}
      - {expr: *firing, eval_time: 10m, exp_samples: [{labels: '{alertname="MeshHasNoRankLeft", cluster="a", mesh="pi"}', value: 1}]}
      - {expr: *firing, eval_time: 15m, exp_samples: []}

  - name: A mesh is gone with the host of its controller, until it is spawned again. The mesh of an application ends with that.
    interval: 30s
    input_series:
      - {series: 'vertx_mesh_ranks_desired{cluster="a", mesh="pi", resident="true", instance="1"}', values: 4x4 stale}
      - {series: 'vertx_mesh_ranks{cluster="a", mesh="pi", status="running", instance="1"}', values: 4x4 stale}
      - {series: 'vertx_mesh_ranks_desired{cluster="a", mesh="pi", resident="true", instance="2"}', values: _x25 4x9}
      - {series: 'vertx_mesh_ranks{cluster="a", mesh="pi", status="running", instance="2"}', values: _x25 4x9}
      - {series: 'vertx_mesh_ranks_desired{cluster="a", mesh="scores", resident="false"}', values: 4x4 stale}
      - {series: 'vertx_mesh_ranks{cluster="a", mesh="scores", status="running"}', values: 4x4 stale}
      - {series: 'vertx_mesh_ranks_desired{cluster="b", mesh="pi", resident="true"}', values: 4x40}
      - {series: 'vertx_mesh_ranks{cluster="b", mesh="pi", status="running"}', values: 4x40}
    promql_expr_test:
      - {expr: *firing, eval_time: 4m, exp_samples: [{labels: '{alertname="MeshVanished", cluster="a", mesh="pi"}', value: 1}]}
      - {expr: *firing, eval_time: 15m, exp_samples: []}

  - name: Another host takes the mesh, and it is stopped there.
    interval: 30s
    input_series:
      - {series: 'vertx_mesh_ranks_desired{mesh="pi", resident="true", instance="1"}', values: 4x4 stale}
      - {series: 'vertx_mesh_ranks{mesh="pi", status="running", instance="1"}', values: 4x4 stale}
      - {series: 'vertx_mesh_ranks_desired{mesh="pi", resident="true", instance="2"}', values: _x5 4x4 0x2 stale}
      - {series: 'vertx_mesh_ranks{mesh="pi", status="running", instance="2"}', values: _x5 4x4 0x2 stale}
    promql_expr_test:
      - {expr: *ever, eval_time: 30m, exp_samples: []}

  - name: A host does not answer, until it is back. Another one restarts within half a minute, and what is no host is not our concern.
    interval: 15s
    input_series:
      - {series: 'up{job="mesh", instance="1"}', values: 1x9 0x19 1x19}
      - {series: 'vertx_mesh_host_procs_most{job="mesh", instance="1", host="alpha"}', values: 8x9 stale _x18 8x19}
      - {series: 'up{job="mesh", instance="2"}', values: 1x9 0x1 1x37}
      - {series: 'vertx_mesh_host_procs_most{job="mesh", instance="2", host="beta"}', values: 8x9 stale _ 8x37}
      - {series: 'up{job="shop", instance="3"}', values: 1x9 0x39}
    promql_expr_test:
      - {expr: *firing, eval_time: 3m, exp_samples: []}
      - {expr: *firing, eval_time: 5m, exp_samples: [{labels: '{alertname="MeshHostGone", instance="1"}', value: 1}]}
      - {expr: *firing, eval_time: 8m, exp_samples: []}

  - name: A host is cut off for some minutes.
    interval: 15s
    input_series:
      - {series: 'vertx_mesh_host_majority{instance="1", host="alpha"}', values: 1x99}
      - {series: 'vertx_mesh_host_majority{instance="2", host="beta"}', values: 1x9 0x19 1x69}
    promql_expr_test:
      - {expr: *firing, eval_time: 3m, exp_samples: []}
      - {expr: *firing, eval_time: 6m, exp_samples: [{labels: '{alertname="MeshHostsTooFew", instance="2", host="beta"}', value: 1}]}
      - {expr: *firing, eval_time: 8m, exp_samples: []}

  - name: Three ranks fail before the first scrape, and two later.
    interval: 15s
    input_series:
      - {series: 'vertx_mesh_failures_total{mesh="pi", cause="escape"}', values: _x3 3x99}
      - {series: 'vertx_mesh_failures_total{mesh="pi", cause="ping"}', values: 0x49 2x99}
    promql_expr_test:
      - {expr: *firing, eval_time: 5m, exp_samples: [{labels: '{alertname="MeshRanksFailed", mesh="pi", cause="escape"}', value: 1}]}
      - {expr: *firing, eval_time: 14m, exp_samples: [{labels: '{alertname="MeshRanksFailed", mesh="pi", cause="ping"}', value: 1}]}
      - {expr: *firing, eval_time: 20m, exp_samples: []}
    alert_rule_test:
      - eval_time: 14m
        alertname: MeshRanksFailed
        exp_alerts:
          - exp_labels: {severity: warning, mesh: pi, cause: ping}
            exp_annotations:
              summary: "2 ranks of pi have failed: ping"
              action: "Run `mesh describe pi`: it names each cause, with the exception or the process exit."

  - name: Ranks are unreachable, and then answer again. Their lease is not renewed meanwhile.
    interval: 15s
    input_series:
      - {series: 'vertx_mesh_ranks_out_of_reach{mesh="pi"}', values: 0x3 2x9 0x9}
      - {series: 'vertx_mesh_lease_age_seconds{mesh="pi"}', values: 9x3 10+15x9 9x9}
    promql_expr_test:
      - expr: *firing
        eval_time: 3m
        exp_samples:
          - {labels: '{alertname="MeshRanksOutOfReach", mesh="pi"}', value: 1}
          - {labels: '{alertname="MeshLeaseNotRenewed", mesh="pi"}', value: 1}
      - {expr: *firing, eval_time: 5m, exp_samples: []}

  - name: A controller is late, its owner and the subscribers do not acknowledge, and entries of the registry are corrected.
    interval: 1m
    input_series:
      - {series: 'vertx_mesh_controller_stalls_total{mesh="pi"}', values: 0x4 1x99}
      - {series: 'vertx_mesh_owner_abandoned_total{mesh="pi"}', values: 0x4 1x99}
      - {series: 'vertx_mesh_registry_corrections_total{instance="1"}', values: 0x4 2x99}
      - {series: 'vertx_mesh_notice_latency_seconds_bucket{mesh="pi", le="1.0"}', values: 0x99}
      - {series: 'vertx_mesh_notice_latency_seconds_bucket{mesh="pi", le="5.0"}', values: 0+6x14 90x84}
      - {series: 'vertx_mesh_notice_latency_seconds_bucket{mesh="pi", le="+Inf"}', values: 0+6x14 90x84}
    promql_expr_test:
      - expr: *firing
        eval_time: 8m
        exp_samples:
          - {labels: '{alertname="MeshControllerStalls", mesh="pi"}', value: 1}
          - {labels: '{alertname="MeshOwnerUnaware", mesh="pi"}', value: 1}
          - {labels: '{alertname="MeshRegistryCorrected", instance="1"}', value: 1}
          - {labels: '{alertname="MeshNoticesSlow", mesh="pi"}', value: 1}
      - {expr: *firing, eval_time: 70m, exp_samples: []}

  - name: The registry does not answer a host, until it does. An application without a host or a mesh never asks it.
    interval: 30s
    input_series:
      - {series: 'vertx_mesh_registry_reconciliations_total{job="mesh", instance="1"}', values: 0+1x9 9x29 10+1x29}
      - {series: 'vertx_mesh_host_procs_most{job="mesh", instance="1", host="alpha"}', values: 8x99}
      - {series: 'vertx_mesh_registry_reconciliations_total{job="shop", instance="2"}', values: 0x99}
    promql_expr_test:
      - {expr: *firing, eval_time: 8m, exp_samples: []}
      - {expr: *firing, eval_time: 14m, exp_samples: [{labels: '{alertname="MeshHostRegistryUnanswered", instance="1"}', value: 1}]}
      - {expr: *firing, eval_time: 25m, exp_samples: []}

  - name: A host is full, one of that name in another cluster is not, and a third takes no procs at all.
    interval: 1m
    input_series:
      - {series: 'vertx_mesh_host_procs{cluster="a", host="alpha", instance="1", status="running"}', values: 8x14 7x9}
      - {series: 'vertx_mesh_host_procs_most{cluster="a", host="alpha", instance="1"}', values: 8x24}
      - {series: 'vertx_mesh_host_procs{cluster="b", host="alpha", instance="2", status="running"}', values: 2x24}
      - {series: 'vertx_mesh_host_procs_most{cluster="b", host="alpha", instance="2"}', values: 8x24}
      - {series: 'vertx_mesh_host_procs{cluster="b", host="data", instance="3", status="running"}', values: 0x24}
      - {series: 'vertx_mesh_host_procs_most{cluster="b", host="data", instance="3"}', values: 0x24}
    promql_expr_test:
      - {expr: *firing, eval_time: 10m, exp_samples: [{labels: '{alertname="MeshHostFull", cluster="a", instance="1", host="alpha"}', value: 1}]}
      - {expr: *firing, eval_time: 20m, exp_samples: []}

  - name: The memory of a proc grows, and it is restarted. Its host had to end two procs of an earlier life.
    interval: 1m
    input_series:
      - {series: 'vertx_mesh_proc_memory_bytes{host="alpha", mesh="pool", rank="3"}', values: 7e8x59 16e8x29 7e8x99}
      - {series: 'vertx_mesh_host_leftovers_ended_total{host="alpha", job="mesh", instance="1"}', values: 2x199}
      - {series: 'process_start_time_seconds{job="mesh", instance="1"}', values: 0x199}
    promql_expr_test:
      - {expr: *firing, eval_time: 30m, exp_samples: [{labels: '{alertname="MeshHostLeftovers", instance="1", host="alpha"}', value: 1}]}
      - {expr: *firing, eval_time: 80m, exp_samples: [{labels: '{alertname="MeshProcMemoryGrows", mesh="pool", host="alpha"}', value: 1}]}
      - {expr: *firing, eval_time: 95m, exp_samples: []}

  - name: A singleton keeps starting, until its version is rolled back.
    interval: 1m
    input_series:
      - {series: 'vertx_mesh_ranks_desired{mesh="billing", resident="true"}', values: 1x22}
      - {series: 'vertx_mesh_ranks{mesh="billing", status="running"}', values: 1x2 0x9 1x9}
      - {series: 'vertx_mesh_ranks{mesh="billing", status="initializing"}', values: 0x2 1x9 0x9}
    promql_expr_test:
      - {expr: *firing, eval_time: 4m, exp_samples: []}
      - {expr: *firing, eval_time: 6m, exp_samples: [{labels: '{alertname="MeshRunsNowhere", mesh="billing"}', value: 1}, {labels: '{alertname="MeshBelowStrength", mesh="billing"}', value: 1}]}
      - {expr: *firing, eval_time: 14m, exp_samples: []}

  - name: One key fails once, and another again and again.
    interval: 1m
    input_series:
      - {series: 'vertx_mesh_key_failing{mesh="devices", key="once"}', values: 1 stale}
      - {series: 'vertx_mesh_key_failing{mesh="devices", key="often"}', values: 1 1 stale 1 1 stale 1 1 stale}
    promql_expr_test:
      - {expr: *firing, eval_time: 4m, exp_samples: []}
      - {expr: *firing, eval_time: 6m, exp_samples: [{labels: '{alertname="MeshKeyFailing", mesh="devices"}', value: 1}]}
      - {expr: *firing, eval_time: 12m, exp_samples: []}

  - name: The table of keys is unreadable for ten minutes.
    interval: 1m
    input_series:
      - {series: 'vertx_mesh_keys_unreadable{mesh="devices"}', values: 1x9 0x9}
    promql_expr_test:
      - {expr: *firing, eval_time: 4m, exp_samples: []}
      - {expr: *firing, eval_time: 6m, exp_samples: [{labels: '{alertname="MeshKeysUnreadable", mesh="devices"}', value: 1}]}
      - {expr: *firing, eval_time: 12m, exp_samples: []}

  - name: A job is overdue, and then skips the missed times. One JVM stays cut off.
    interval: 1m
    input_series:
      - {series: 'vertx_mesh_job_overdue_seconds{mesh="purge", instance="1"}', values: 0+60x9 0x30}
      - {series: 'vertx_mesh_job_overdue_seconds{mesh="purge", instance="2"}', values: 0+60x40}
      - {series: 'vertx_mesh_job_runs_total{mesh="purge", outcome="skipped"}', values: 0x9 1x30}
      - {series: 'vertx_mesh_job_runs_total{mesh="purge", outcome="succeeded"}', values: 0x9 1+1x30}
    promql_expr_test:
      - {expr: *firing, eval_time: 4m, exp_samples: []}
      - {expr: *firing, eval_time: 7m, exp_samples: [{labels: '{alertname="MeshRunMissed", mesh="purge"}', value: 1}]}
      - {expr: *firing, eval_time: 12m, exp_samples: [{labels: '{alertname="MeshRunUnsuccessful", mesh="purge"}', value: 1}]}
      - {expr: *firing, eval_time: 30m, exp_samples: []}

  - name: Calls to a name that no JVM has wait until they are discarded. A call to another name fails once.
    interval: 1m
    input_series:
      - {series: 'vertx_mesh_stored_calls_failing{mesh="purses", instance="1"}', values: 3x9 stale}
      - {series: 'vertx_mesh_stored_calls_failing{mesh="purses", instance="2"}', values: 3x9 stale}
      - {series: 'vertx_mesh_stored_calls_overdue_seconds{mesh="purses", instance="1"}', values: 0+60x9 stale}
      - {series: 'vertx_mesh_stored_calls_failing{mesh="wallets", instance="1"}', values: 0 1 0x12}
    promql_expr_test:
      - {expr: *firing, eval_time: 4m, exp_samples: []}
      - {expr: 'ALERTS{alertname="MeshStoredCallsFailing"}', eval_time: 7m, exp_samples: [{labels: 'ALERTS{alertname="MeshStoredCallsFailing", alertstate="firing", severity="warning", mesh="purses"}', value: 1}]}
      - {expr: 'ALERTS{alertname="MeshStoredCallsOverdue"}', eval_time: 7m, exp_samples: [{labels: 'ALERTS{alertname="MeshStoredCallsOverdue", alertstate="firing", severity="warning", mesh="purses"}', value: 1}]}
      - {expr: *firing, eval_time: 12m, exp_samples: []}

  - name: One JVM does not reach the store for ten minutes. The other one counts a failing call.
    interval: 1m
    input_series:
      - {series: 'vertx_mesh_stored_calls_failing{mesh="wallets", instance="1"}', values: NaN NaN NaN NaN NaN NaN NaN NaN NaN NaN 0x5}
      - {series: 'vertx_mesh_stored_calls_failing{mesh="wallets", instance="2"}', values: 1x9 0x5}
    promql_expr_test:
      - {expr: *firing, eval_time: 1m, exp_samples: []}
      - {expr: *firing, eval_time: 3m, exp_samples: [{labels: '{alertname="MeshStoredCallsUnknown", mesh="wallets"}', value: 1}]}
      - {expr: *firing, eval_time: 7m, exp_samples: [{labels: '{alertname="MeshStoredCallsUnknown", mesh="wallets"}', value: 1}, {labels: '{alertname="MeshStoredCallsFailing", mesh="wallets"}', value: 1}]}
      - {expr: *firing, eval_time: 12m, exp_samples: []}

  - name: A tenth of the calls of one method fail for a quarter of an hour. Another method only refuses.
    interval: 1m
    input_series:
      - {series: 'vertx_mesh_calls_seconds_count{mesh="billing", method="Billing.book", outcome="succeeded"}', values: 0+90x30}
      - {series: 'vertx_mesh_calls_seconds_count{mesh="billing", method="Billing.book", outcome="failed"}', values: 0+10x14 150x15}
      - {series: 'vertx_mesh_calls_seconds_count{mesh="stock", method="Stock.reserve", outcome="refused"}', values: 0+90x30}
      - {series: 'vertx_mesh_calls_seconds_count{mesh="stock", method="Stock.reserve", outcome="failed"}', values: 0x30}
    promql_expr_test:
      - {expr: *firing, eval_time: 4m, exp_samples: []}
      - {expr: *firing, eval_time: 8m, exp_samples: [{labels: '{alertname="MeshCallsFailing", mesh="billing"}', value: 1}]}
      - {expr: *firing, eval_time: 22m, exp_samples: []}
