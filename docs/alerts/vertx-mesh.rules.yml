# Alerts for clusters of vertx-mesh, for Prometheus (rule_files). What each number means: docs/reference/metrics.md.
# If there are several clusters, each target needs the label `cluster`, with the name of its own.
# They suit the default settings, and a scrape every 30 s or more often: a stopped mesh is shown for a minute.
groups:
  - name: vertx-mesh
    rules:
      - alert: MeshBelowStrength
        expr: >-
          max by (cluster, mesh) (vertx_mesh_ranks_desired)
          - max by (cluster, mesh) (vertx_mesh_ranks{status="running"}) > 0
        for: 2m
        labels:
          severity: warning
        annotations:
          summary: "{{ $value }} ranks of {{ $labels.mesh }} are missing"
          action: "Run `mesh describe {{ $labels.mesh }}`: it names them, why they are down, and what a restart waits for."
      - alert: MeshRanksGivenUp
        expr: max by (cluster, mesh) (vertx_mesh_ranks_given_up) > 0
        labels:
          severity: critical
        annotations:
          summary: "{{ $value }} ranks of {{ $labels.mesh }} are not restarted any more"
          action: "Read the first and the last cause in `mesh events {{ $labels.mesh }}`, fix it, and run `mesh restart`."
      # Unlike the next alert, this one also covers a singleton that keeps starting, or waits for a JVM.
      - alert: MeshRunsNowhere
        expr: >-
          max by (cluster, mesh) (vertx_mesh_ranks_desired{resident="true"}) > 0
          and max by (cluster, mesh) (vertx_mesh_ranks{status="running"}) == 0
        for: 2m
        labels:
          severity: critical
        annotations:
          summary: "{{ $labels.mesh }} runs nowhere"
          action: "Read in the application's log why it does not start. If a new version is the cause, roll it back."
      # A key that keeps failing may run for a moment after each restart.
      - alert: MeshKeyFailing
        expr: max by (cluster, mesh, key) (max_over_time(vertx_mesh_key_failing[2m])) > 0
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "The key {{ $labels.key }} of {{ $labels.mesh }} keeps failing"
          action: "The application's log and `states()` have the cause. Correct the key's value, or remove the key."
      - alert: MeshKeysUnreadable
        expr: max by (cluster, mesh) (vertx_mesh_keys_unreadable) > 0
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "The keys of {{ $labels.mesh }} cannot be read, so their changes are not applied"
          action: "The application's log has the cause. The known keys keep running."
      # The minimum ignores a JVM that is cut off, and so does not learn of the runs.
      - alert: MeshRunMissed
        expr: min by (cluster, mesh) (vertx_mesh_job_overdue_seconds) > 300
        labels:
          severity: critical
        annotations:
          summary: "A run of {{ $labels.mesh }} is overdue by {{ $value | humanizeDuration }}"
          action: "The job runs nowhere, or its previous run has not finished: read the application's log."
      - alert: MeshRunUnsuccessful
        expr: round(sum by (cluster, mesh, outcome) (increase(vertx_mesh_job_runs_total{outcome!="succeeded"}[15m]))) > 0
        labels:
          severity: warning
        annotations:
          summary: "{{ $value }} runs of {{ $labels.mesh }} have the outcome {{ $labels.outcome }}"
          action: "The application's log has each planned time and its cause. `trigger()` on the handle starts a further run."
      # A declared exception or a code is an answer of the application, and does not count.
      - alert: MeshCallsFailing
        expr: >-
          sum by (cluster, mesh, method) (rate(vertx_mesh_calls_seconds_count{outcome="failed"}[5m]))
          / sum by (cluster, mesh, method) (rate(vertx_mesh_calls_seconds_count[5m])) > 0.05
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "{{ $value | humanizePercentage }} of the calls of {{ $labels.method }} in {{ $labels.mesh }} fail"
          action: "The log of the serving JVM has the exceptions. If one is no bug, declare it on the method."
      # All JVMs of a store count the same calls, so these take the maximum.
      - alert: MeshStoredCallsFailing
        expr: max by (cluster, mesh) (vertx_mesh_stored_calls_failing) > 0
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "{{ $value }} stored calls to {{ $labels.mesh }} keep failing"
          action: "The application's page has their ids and causes. Fix the receiver, or discard them there."
      - alert: MeshStoredCallsOverdue
        expr: max by (cluster, mesh) (vertx_mesh_stored_calls_overdue_seconds) > 300
        labels:
          severity: warning
        annotations:
          summary: "A stored call to {{ $labels.mesh }} has been due for {{ $value | humanizeDuration }}"
          action: "Its receiver is slower than its senders, or runs nowhere: check the application's page."
      # Only NaN differs from itself. The two alerts above cannot fire meanwhile.
      - alert: MeshStoredCallsUnknown
        expr: count by (cluster, mesh) (vertx_mesh_stored_calls_failing != vertx_mesh_stored_calls_failing) > 0
        for: 2m
        labels:
          severity: critical
        annotations:
          summary: "{{ $value }} JVMs cannot count the stored calls to {{ $labels.mesh }}"
          action: "Check the database and the pool. The application's log has the cause."
      # What is gone has no series any more. These two look back for six hours, and end when the mesh is there again.
      - alert: MeshHasNoRankLeft
        expr: >-
          last_over_time((
          max by (cluster, mesh) (vertx_mesh_ranks_desired)
          * (sum by (cluster, mesh) (vertx_mesh_ranks{status=~"initializing|running|stopping|unknown"}) == bool 0)
          * (sum by (cluster, mesh) (vertx_mesh_ranks{status=~"failed|timeout"}) > bool 0)
          )[6h:30s]) > 0
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: "None of the {{ $value }} ranks of {{ $labels.mesh }} is left, and some have failed"
          action: "Read the first cause in `mesh events {{ $labels.mesh }}`, or in the log of its controller's node; fix it, and run `mesh restart {{ $labels.mesh }}`."
      - alert: MeshVanished
        expr: >-
          last_over_time((
          max by (cluster, mesh) (vertx_mesh_ranks_desired{resident="true"})
          * (sum by (cluster, mesh) (vertx_mesh_ranks{status=~"initializing|running"}) > bool 0)
          )[6h:30s]) > 0
          unless on (cluster, mesh) vertx_mesh_ranks_desired
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: "{{ $labels.mesh }}, of {{ $value }} ranks, is gone, and nobody has stopped it"
          action: "All hosts that could have taken it over were lost: read their logs, and spawn the mesh again."
      - alert: MeshHostGone
        expr: up == 0 and on (cluster, job, instance) last_over_time(vertx_mesh_host_procs_most[1d])
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: "Host {{ $labels.instance }} does not answer"
          action: "Start it again, or check the network. If it was retired, remove it from the targets of Prometheus."
      - alert: MeshHostsTooFew
        expr: vertx_mesh_host_majority == 0
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: "Host {{ $labels.host }} has no quorum: it cannot restart or fail over anything"
          action: "Repair the network, or restart the other hosts. `mesh hosts` lists the unreachable ones; `mesh hosts forget` declares one dead."
      # increase() alone does not see what a series began with.
      - alert: MeshRanksFailed
        expr: >-
          round(sum by (cluster, mesh, cause) (
          (vertx_mesh_failures_total unless vertx_mesh_failures_total offset 5m) or increase(vertx_mesh_failures_total[5m])
          )) > 0
        labels:
          severity: warning
        annotations:
          summary: "{{ $value }} ranks of {{ $labels.mesh }} have failed: {{ $labels.cause }}"
          action: "Run `mesh describe {{ $labels.mesh }}`: it names each cause, with the exception or the process exit."
      - alert: MeshRanksOutOfReach
        expr: vertx_mesh_ranks_out_of_reach > 0
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: "{{ $value }} ranks of {{ $labels.mesh }} are unreachable"
          action: "Check `mesh hosts`, `mesh procs` and the network; after mesh.orphan-timeout those ranks stop by themselves."
      - alert: MeshLeaseNotRenewed
        expr: vertx_mesh_lease_age_seconds > 40
        labels:
          severity: critical
        annotations:
          summary: "A lease of {{ $labels.mesh }} was last renewed {{ $value | humanizeDuration }} ago"
          action: "At mesh.orphan-timeout (60 s by default) its agent stops its ranks: check whether the controller's node and that agent reach each other."
      - alert: MeshControllerStalls
        expr: increase(vertx_mesh_controller_stalls_total[5m]) > 0
        labels:
          severity: warning
        annotations:
          summary: "The controller of {{ $labels.mesh }} is late by whole intervals"
          action: "Its JVM lacks CPU, pauses for garbage collection, or something blocks its event loop: look at jvm_gc_pause_seconds and at the log of that node."
      - alert: MeshNoticesSlow
        expr: histogram_quantile(0.99, sum by (le, cluster, mesh) (rate(vertx_mesh_notice_latency_seconds_bucket[5m]))) > 1
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "Subscribers of {{ $labels.mesh }} take {{ $value | humanizeDuration }} to acknowledge a notice"
          action: "One of the subscribing nodes blocks an event loop or pauses; it is dropped after some misses, and the log of the controller names it then."
      - alert: MeshOwnerUnaware
        expr: round(increase(vertx_mesh_owner_abandoned_total[1h])) > 0
        labels:
          severity: critical
        annotations:
          summary: "The owner of {{ $labels.mesh }} has not acknowledged {{ $value }} notices"
          action: "Check the owner's process. Once it is back, it should read the state of its mesh, because these notices are not repeated."
      - alert: MeshRegistryCorrected
        expr: round(increase(vertx_mesh_registry_corrections_total[15m])) > 0
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} had to correct {{ $value }} entries of the registry"
          action: "The cluster was partitioned, or lost data: compare `mesh hosts` on both sides, and keep two hosts at least."
      # An application without a host or a mesh has nothing to check there.
      - alert: MeshHostRegistryUnanswered
        expr: increase(vertx_mesh_registry_reconciliations_total[5m]) == 0 and on (cluster, job, instance) vertx_mesh_host_procs_most
        for: 2m
        labels:
          severity: critical
        annotations:
          summary: "The registry does not answer {{ $labels.instance }}"
          action: "Ask {{ $labels.instance }} for /health/ready, which says what Hazelcast lacks; if its cluster is gone, restart the host."
      - alert: MeshHostFull
        expr: >-
          sum by (cluster, job, instance, host) (vertx_mesh_host_procs{status=~"initializing|running|stopping"})
          >= on (cluster, job, instance, host) vertx_mesh_host_procs_most > 0
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "Host {{ $labels.host }} takes no more procs"
          action: "Raise mesh.host.max-procs if the machine has the memory, or add a host."
      - alert: MeshProcMemoryGrows
        expr: vertx_mesh_proc_memory_bytes > 2 * (vertx_mesh_proc_memory_bytes offset 1h) and vertx_mesh_proc_memory_bytes > 1e9
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: "Proc {{ $labels.mesh }}[{{ $labels.rank }}] on {{ $labels.host }} uses {{ $value | humanize1024 }}B, twice as much as an hour ago"
          action: "Look for a leak in its actors; a smaller -Xmx in mesh.host.jvm-options makes it fail with an OutOfMemoryError before the kernel kills it."
      # It was counted at the start of the host: told for an hour.
      - alert: MeshHostLeftovers
        expr: vertx_mesh_host_leftovers_ended_total > 0 and on (cluster, job, instance) time() - process_start_time_seconds < 3600
        labels:
          severity: info
        annotations:
          summary: "Host {{ $labels.host }} terminated {{ $value }} procs of an earlier run"
          action: "Find out why the host was killed, and why its procs were frozen: the machine may have been suspended, or out of memory."
