# Prometheus alert rules for conditions that need an operator's action.
groups:
  - name: manyhands
    rules:
      - alert: CoordinatorAway
        expr: up{job="manyhands"} == 0
        for: 5m
        annotations:
          summary: The coordinator is not responding
          description: Workers continue their leases and keep their results. Check the log of manyhands-coordinator.
      - alert: DiskAlmostFull
        expr: manyhands_disk_free_bytes < 5e9
        for: 10m
        annotations:
          summary: The coordinator's disk has {{ $value | humanize1024 }}B left
          description: A full disk blocks new results. Free disk space, or lower the scientists' storage quotas.
      - alert: NothingIsWritten
        expr: increase(manyhands_commits_failed_total[10m]) > 0
        annotations:
          summary: The coordinator cannot write its database
          description: Check its log for the cause. No acknowledged data is lost.
      - alert: NoLeader
        expr: sum by (job) (manyhands_leader) == 0
        for: 1m
        annotations:
          summary: No coordinator of the cluster is the leader
          description: Check the coordinators' logs. Workers keep their results until a leader is elected.
      - alert: NobodyComputes
        expr: max by (job) (manyhands_jobs_open) > 0 and sum by (job) (manyhands_hosts_connected) == 0
        for: 1h
        annotations:
          summary: Jobs are open, and no host is connected
      - alert: NothingMoves
        expr: sum by (job) (manyhands_units{state=~"waiting|begun"}) > 0 and sum by (job) (rate(manyhands_reports_total{outcome="accepted"}[6h])) == 0
        for: 6h
        annotations:
          summary: Units are pending, but no result has arrived for six hours
          description: "`manyhands jobs` shows what each job is waiting for."
      - alert: ManySuspensions
        expr: increase(manyhands_suspensions_total[1d]) > 10
        annotations:
          summary: "{{ $value | humanize }} hosts were suspended in a day"
          description: "`manyhands hosts` lists them. If they share a version or CPU type, that may be the cause."
      - alert: SlowAnswers
        expr: histogram_quantile(0.99, sum by (le) (rate(manyhands_commit_seconds_bucket[10m]))) > 1
        for: 30m
        annotations:
          summary: The p99 commit latency is above one second
          description: The disk of the data folder is slow, or is busy with other work.
      - alert: BlobsCannotBeStored
        expr: manyhands_blobs_writable == 0
        for: 5m
        annotations:
          summary: The bucket is unavailable, or belongs to another copy of the grid
          description: The coordinator's log has the cause.
      - alert: FilesAreDamaged
        expr: manyhands_damaged_files > 0
        for: 1h
        annotations:
          summary: "{{ $value | humanize }} damaged or missing files are not repaired"
          description: "`manyhands coordinator scrub` names them. Check the disk."
      - alert: DatabaseIsDamaged
        expr: manyhands_scrub_problems > 0
        annotations:
          summary: A database or the key is damaged
          description: "`manyhands coordinator scrub` names the file. Restore a backup."
      - alert: CertificateExpires
        expr: (manyhands_certificate_expiry_timestamp_seconds > 0) - time() < 14 * 86400
        for: 2h
        annotations:
          summary: The site's certificate is missing, or expires within two weeks
          description: With `acme`, check the log for why renewal failed.
