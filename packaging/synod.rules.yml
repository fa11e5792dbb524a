# Alerts for Prometheus. Queues and spending need a token: see "Monitoring" in docs/guide/operating.md.
groups:
  - name: synod-node
    rules:
      - alert: SynodDown
        expr: up{job="synod"} == 0
        for: 1m
        annotations:
          summary: "The node {{ $labels.instance }} does not answer."
      - alert: SynodRefusesWork
        expr: synod_ready == 0
        for: 1m
        annotations:
          summary: "{{ $labels.instance }} accepts no work: its disk is full, it knows no leader, or it is stopping; `synod doctor` says which."
      - alert: SynodDegraded
        expr: synod_degraded > 0
        for: 5m
        annotations:
          summary: "A space has a problem; `synod status` shows it."
      - alert: SynodRunsShort
        expr: max by (instance) (synod_warnings) > 0
        for: 5m
        annotations:
          summary: "{{ $labels.instance }} is nearly out of memory or disk; `synod status` says what to do."
      - alert: SynodDiskFillsUp
        expr: predict_linear(synod_disk_free_bytes[6h], 3 * 86400) < synod_disk_margin_bytes
        for: 1h
        annotations:
          summary: "At this rate, the disk of {{ $labels.instance }} is full within three days."
      - alert: SynodBackupIsOld
        expr: min(synod_backup_age_seconds) > 2 * 86400
        annotations:
          summary: "The last complete backup is more than two days old; run `synod backup` to see why."
      - alert: SynodOverloaded
        expr: increase(synod_overloaded_total[5m]) > 0
        annotations:
          summary: "More requests arrive than {{ $labels.instance }} can write."
      - alert: SynodWebhooksFail
        expr: synod_push_breakers_open > 0
        for: 10m
        annotations:
          summary: "Endpoints fail, and their mail waits."
  - name: synod-cluster
    rules:
      - alert: SynodClusterHasNoLeader
        expr: synod_cluster_leaderless_spaces > 0
        for: 30s
        annotations:
          summary: "{{ $labels.instance }} knows no leader for {{ $value }} spaces; see `synod cluster status`."
      - alert: SynodClusterMemberIsSilent
        expr: synod_cluster_members_answering < synod_cluster_members
        for: 2m
        annotations:
          summary: "A member does not answer {{ $labels.instance }}; start it, or replace it."
      - alert: SynodClusterHasNoSpare
        expr: synod_cluster_spare_members == 0
        for: 5m
        annotations:
          summary: "One more failure stops a space that {{ $labels.instance }} leads."
      - alert: SynodClusterCommitsNothing
        expr: synod_cluster_undecided_seconds > 30
        annotations:
          summary: "Writes at {{ $labels.instance }} wait for a majority; check the network and the disks."
      - alert: SynodClusterMemberIsBehind
        expr: synod_cluster_behind_seconds > 60
        annotations:
          summary: "{{ $labels.instance }} has lacked committed entries for a minute."
      - alert: SynodClusterElectsOften
        expr: delta(synod_cluster_leader_changes_max[15m]) > 5
        annotations:
          summary: "Leaders change often; check the network, or raise --election-timeout."
  - name: synod-fleet
    rules:
      - alert: SynodNeedsAPerson
        expr: sum by (instance, space, queue) (synod_queue_tasks{state="parked"}) > 0
        for: 10m
        annotations:
          summary: "{{ $value }} tasks of {{ $labels.queue }} wait for an answer; list them with `synod inbox`."
      - alert: SynodDeadTasks
        expr: synod_queue_tasks{state="dead"} > 0
        annotations:
          summary: "{{ $value }} tasks of {{ $labels.queue }} failed for good; list them with `synod queue list {{ $labels.queue }} --state dead`."
      - alert: SynodQueueIsBehind
        expr: synod_queue_oldest_seconds > 3600
        annotations:
          summary: "The oldest task of {{ $labels.queue }} is ready since {{ $value | humanizeDuration }}."
      - alert: SynodSpendsFast
        # Cost is in thousandths of a cent: more than $20 in an hour.
        expr: increase(synod_spent_total{of="space", counter="cost"}[1h]) > 2000000
        annotations:
          summary: "Agents of {{ $labels.space }} spent more than $20 in an hour; `synod fleet spent agent` shows who."
