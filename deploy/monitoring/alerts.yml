# Alert rules for Prometheus, about what an operator has to do something.
groups:
  - name: manyhands
    rules:
      - alert: CoordinatorAway
        expr: up{job="manyhands"} == 0
        for: 5m
        annotations:
          summary: The coordinator does not answer
          description: Workers go on with what they have and keep their results. Look at the log of manyhands-coordinator.
      - alert: DiskAlmostFull
        expr: manyhands_disk_free_bytes < 5e9
        for: 10m
        annotations:
          summary: The coordinator's disk has {{ $value | humanize1024 }}B left
          description: When it is full, no results are taken until there is room. Free some, or limit what scientists store.
      - alert: NothingIsWritten
        expr: increase(manyhands_commits_failed_total[10m]) > 0
        annotations:
          summary: The coordinator cannot write its database
          description: Its log says why. Nothing that was acknowledged is lost.
      - alert: NoLeader
        expr: sum by (job) (manyhands_leader) == 0
        for: 1m
        annotations:
          summary: No coordinator of the cluster is the leader
          description: Their logs say why. Workers keep their results until there is one.
      - alert: NobodyComputes
        expr: max by (job) (manyhands_jobs_open) > 0 and sum by (job) (manyhands_hosts_connected) == 0
        for: 1h
        annotations:
          summary: Jobs are open, and no host is connected
      - alert: NothingMoves
        expr: sum by (job) (manyhands_units{state=~"waiting|begun"}) > 0 and sum by (job) (rate(manyhands_reports_total{outcome="accepted"}[6h])) == 0
        for: 6h
        annotations:
          summary: No result came for six hours, and units are left
          description: "`manyhands jobs` says what each job waits for."
      - alert: ManySuspensions
        expr: increase(manyhands_suspensions_total[1d]) > 10
        annotations:
          summary: "{{ $value | humanize }} hosts were suspended in a day"
          description: "`manyhands hosts` lists them. If all have one program version or processor, that may be at fault."
      - alert: SlowAnswers
        expr: histogram_quantile(0.99, sum by (le) (rate(manyhands_commit_seconds_bucket[10m]))) > 1
        for: 30m
        annotations:
          summary: Decisions take more than a second
          description: The disk of the data folder is slow, or something else uses it.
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
          description: With `acme`, the log says why it was not renewed.
