# Alert rules for Prometheus. docs/operate/runbook.md has a section for each, with meaning, diagnosis and remedy.
# They expect the job name "millrace": see docs/operate/monitoring.md.
groups:
  - name: millrace
    rules:
      - alert: MillraceDown
        expr: 'up{job="millrace"} == 0'
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: 'Broker {{ $labels.instance }} does not respond.'
          description: 'Its metrics could not be scraped for a minute.'
          runbook: docs/operate/runbook.md#millracedown
      - alert: MillraceShardWithoutLeader
        expr: 'max by (shard) (millrace_shard_leading) == 0'
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: 'Shard {{ $labels.shard }} has no leader.'
          description: 'Clients can neither write nor read its partitions.'
          runbook: docs/operate/runbook.md#millraceshardwithoutleader
      - alert: MillraceShardQuarantined
        expr: 'millrace_shard_quarantined == 1'
        for: 5m
        labels:
          severity: critical
        annotations:
          summary: 'Shard {{ $labels.shard }} is out of service on {{ $labels.instance }}.'
          description: 'Its files on this broker are damaged, and the replica was not rebuilt automatically.'
          runbook: docs/operate/runbook.md#millraceshardquarantined
      - alert: MillraceDiskFull
        expr: 'millrace_disk_full == 1'
        labels:
          severity: critical
        annotations:
          summary: 'The disk of {{ $labels.instance }} is full.'
          description: 'Appends to the shards that it leads are refused. Reads continue.'
          runbook: docs/operate/runbook.md#millracediskfull
      - alert: MillraceDiskFillsUp
        expr: 'predict_linear(millrace_disk_usable_bytes[6h], 24 * 3600) < 0'
        for: 30m
        labels:
          severity: warning
        annotations:
          summary: 'The disk of {{ $labels.instance }} will be full within a day.'
          description: 'Estimated from the last six hours.'
          runbook: docs/operate/runbook.md#millracediskfillsup
      - alert: MillraceAppendsFail
        expr: 'sum by (instance, shard) (rate(millrace_shard_commit_failed_seconds_count[5m])) > 0'
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: 'Appends to shard {{ $labels.shard }} fail on {{ $labels.instance }}.'
          description: 'Proposed entries were not committed in time.'
          runbook: docs/operate/runbook.md#millraceappendsfail
      - alert: MillraceDiskSlow
        expr: 'histogram_quantile(0.99, sum by (instance, le) (rate(millrace_shard_force_seconds_bucket[5m]))) > 0.25'
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: 'The disk of {{ $labels.instance }} is slow.'
          description: 'One percent of the forces take {{ $value | humanizeDuration }} or longer. Each acknowledgement waits for a force.'
          runbook: docs/operate/runbook.md#millracediskslow
      - alert: MillraceGroupStalled
        expr: 'increase(millrace_group_stalls_total[10m]) > 0'
        labels:
          severity: warning
        annotations:
          summary: 'A group receives nothing although it has unread records.'
          description: 'The log of its coordinator {{ $labels.instance }} contains the group and partition.'
          runbook: docs/operate/runbook.md#millracegroupstalled
      - alert: MillraceGroupFallsBehind
        expr: 'max by (millrace_namespace, group, topic) (millrace_group_lag_seconds) > 600 and sum by (millrace_namespace, group, topic) (deriv(millrace_group_lag_records[15m])) > 0'
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: 'Group {{ $labels.group }} falls behind on {{ $labels.topic }}.'
          description: 'Its oldest unread record was appended {{ $value | humanizeDuration }} ago, and the number of unread records increases.'
          runbook: docs/operate/runbook.md#millracegroupfallsbehind
      - alert: MillraceQueueStalled
        expr: 'increase(millrace_queue_stalls_total[10m]) > 0'
        labels:
          severity: warning
        annotations:
          summary: 'A work queue delivers nothing although messages and workers are available.'
          description: 'The log of {{ $labels.instance }}, which leads the partition, contains the queue.'
          runbook: docs/operate/runbook.md#millracequeuestalled
      - alert: MillraceQueueGivesUp
        expr: 'sum by (millrace_namespace, queue) (millrace_queue_dead_messages) - sum by (millrace_namespace, queue) (millrace_queue_dead_messages offset 15m) > 0'
        labels:
          severity: warning
        annotations:
          summary: 'Queue {{ $labels.queue }} has new dead messages.'
          description: '{{ $value | humanize }} messages more than 15 minutes ago.'
          runbook: docs/operate/runbook.md#millracequeuegivesup
      - alert: MillraceOverloaded
        expr: 'min_over_time(millrace_inflight_waiting[5m]) > 0'
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: 'Clients wait for memory on {{ $labels.instance }}.'
          description: 'The memory for requests and responses is at its limit ({{ $labels.lane }}).'
          runbook: docs/operate/runbook.md#millraceoverloaded
      - alert: MillraceKafkaClientSkips
        expr: 'increase(millrace_kafka_out_of_range_total[10m]) > 0'
        labels:
          severity: warning
        annotations:
          summary: 'A Kafka client reads at an offset that its partition does not have.'
          description: 'The client may skip records without an error. The log of {{ $labels.instance }} contains the client and the partition.'
          runbook: docs/operate/runbook.md#millracekafkaclientskips
      - alert: MillraceKafkaClientRefused
        expr: 'increase(millrace_kafka_refused_total[10m]) > 0'
        labels:
          severity: warning
        annotations:
          summary: 'A Kafka client uses a part of the protocol that Millrace does not serve.'
          description: 'Its connection was closed. The log of {{ $labels.instance }} contains the client and the API.'
          runbook: docs/operate/runbook.md#millracekafkaclientrefused
      - alert: MillraceClockWrong
        expr: 'abs(millrace_clock_ahead_seconds) > 10'
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: 'The clock of {{ $labels.instance }} is wrong.'
          description: 'It differs from that of most brokers by {{ $value | humanizeDuration }}.'
          runbook: docs/operate/runbook.md#millraceclockwrong
      - alert: MillraceCertificateExpires
        expr: 'millrace_certificate_expires_seconds < 30 * 24 * 3600'
        labels:
          severity: warning
        annotations:
          summary: 'The certificate of {{ $labels.instance }} expires in {{ $value | humanizeDuration }}.'
          description: 'Clients and other brokers refuse new connections from then on.'
          runbook: docs/operate/runbook.md#millracecertificateexpires
      - alert: MillraceDamageFound
        expr: 'increase(millrace_shard_damage_found_total[1h]) > 0'
        labels:
          severity: warning
        annotations:
          summary: 'Stored records on {{ $labels.instance }} are damaged.'
          description: 'A cluster replaces them by copies from another replica.'
          runbook: docs/operate/runbook.md#millracedamagefound
      - alert: MillraceRestarts
        expr: 'changes(process_start_time_seconds{job="millrace"}[1h]) > 2'
        labels:
          severity: warning
        annotations:
          summary: 'Broker {{ $labels.instance }} restarts repeatedly.'
          description: '{{ $value }} starts in the last hour.'
          runbook: docs/operate/runbook.md#millracerestarts
