# Alert rules for Prometheus 2.42 or later.  Each cluster is one job whose name begins with "muir".
# An alert about a role that can move has no label `instance`, and keeps firing while the next node takes over.
groups:
  - name: muir
    rules:
      - alert: NodeDown
        expr: up{job=~"muir.*"} == 0
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: The node {{ $labels.instance }} does not respond.
          description: Look at its service and its log.
      - alert: AbnormalControllerState
        expr: sum by (job) (kafka_controller_kafkacontroller_activecontrollercount) != 1
        for: 30s
        labels:
          severity: critical
        annotations:
          summary: The cluster {{ $labels.job }} has {{ $value }} active controllers.
          description: Most controllers must run and reach each other. Until then no leader can be replaced.
      - alert: OfflinePartitions
        expr: max by (job) (kafka_controller_kafkacontroller_offlinepartitionscount) > 0
        for: 30s
        keep_firing_for: 2m
        labels:
          severity: critical
        annotations:
          summary: The cluster {{ $labels.job }} has {{ $value }} partitions without a leader.
          description: They can be neither read nor written. Start a broker that has them.
      - alert: UnderMinIsrPartitionCount
        expr: sum by (job) (kafka_server_replicamanager_underminisrpartitioncount) > 0
        for: 30s
        keep_firing_for: 2m
        labels:
          severity: critical
        annotations:
          summary: The cluster {{ $labels.job }} has {{ $value }} partitions below min.insync.replicas.
          description: Writes with acks=all fail. Bring the missing replicas back.
      - alert: UnderReplicatedPartitions
        expr: sum by (job) (kafka_server_replicamanager_underreplicatedpartitions) > 0
        for: 5m
        keep_firing_for: 2m
        labels:
          severity: warning
        annotations:
          summary: The cluster {{ $labels.job }} has {{ $value }} partitions with a replica that is not in sync.
          description: A broker is down, slow, or still copying after a restart.
      - alert: UncleanLeaderElection
        expr: max by (job) (increase(kafka_controller_controllerstats_uncleanleaderelections_total[15m])) > 0
        labels:
          severity: critical
        annotations:
          summary: The cluster {{ $labels.job }} has elected a leader that was not in sync.
          description: Acknowledged records may be lost.
      - alert: OfflineLogDirectoryCount
        expr: kafka_log_logmanager_offlinelogdirectorycount > 0
        labels:
          severity: critical
        annotations:
          summary: A log directory of {{ $labels.instance }} has failed.
          description: Replace the disk, and restart the broker.
      - alert: OfflineReplicas
        expr: kafka_server_replicamanager_offlinereplicacount > 0
        labels:
          severity: warning
        annotations:
          summary: The broker {{ $labels.instance }} cannot use {{ $value }} of its replicas.
          description: Its log has the reason, in lines with "Took partition offline" or "Took log directory offline".
      - alert: LogDirectoryAlmostFull
        expr: muir_log_dir_usable_bytes / muir_log_dir_size_bytes < 0.1
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: Less than a tenth of {{ $labels.dir }} on {{ $labels.instance }} is free.
          description: A full disk refuses records. Shorten the retention, move partitions, or add space.
      - alert: Trouble
        expr: muir_troubles > 0
        for: 2m
        labels:
          severity: warning
        annotations:
          summary: The node {{ $labels.instance }} has the trouble {{ $labels.kind }}.
          description: A background job fails or makes no progress. `muir cluster health` shows the cause and the remedy.
      - alert: EncryptionKeyUnavailable
        expr: muir_encryption_key_unavailable > 0
        for: 30s
        labels:
          severity: critical
        annotations:
          summary: The key of the tenant {{ $labels.tenant }} is missing or wrong on {{ $labels.instance }}.
          description: Its records on this broker can be neither read nor written. Restore the key.
      - alert: EncryptionKeySourceFailing
        expr: muir_encryption_key_source_failing > 0
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: The broker {{ $labels.instance }} cannot read the key of the tenant {{ $labels.tenant }} again.
          description: It uses the key in its memory. Repair the key source before you restart the broker.
      - alert: ConsumerGroupStalled
        # An idle consumer that has begun at the end of a partition need not have a commit there.
        expr: >-
          max by (job, consumergroup, topic)
          (kafka_consumergroup_lag_sum - muir_consumergroup_lag_without_commit or kafka_consumergroup_lag_sum) > 10000
          and max by (job, consumergroup, topic) (changes(kafka_consumergroup_current_offset_sum[10m])) == 0
        for: 10m
        keep_firing_for: 2m
        labels:
          severity: warning
        annotations:
          summary: The group {{ $labels.consumergroup }} has stopped reading {{ $labels.topic }}.
          description: Its consumers have ended or are stuck. Delete the group if it is not used any more.
      - alert: ConsumerPartitionStuck
        # The markers of transactions leave a small lag.
        expr: >-
          max by (job, consumergroup, topic, partition) (kafka_consumergroup_lag) > 100
          and max by (job, consumergroup, topic, partition) (changes(kafka_consumergroup_current_offset[10m])) == 0
          and on (job, consumergroup)
          (kafka_consumergroup_members > 0 or changes(kafka_consumergroup_current_offset_sum[10m]) > 0)
        for: 10m
        keep_firing_for: 2m
        labels:
          severity: warning
        annotations:
          summary: The group {{ $labels.consumergroup }} runs, and does not advance in {{ $labels.topic }}-{{ $labels.partition }}.
          description: Its consumer may fail on the record at the committed offset. muir group describe names both.
      - alert: ConsumerLagGrowing
        # The group loses more than a minute of its own work in each quarter of an hour.
        expr: >-
          sum by (job, consumergroup, topic) (delta(kafka_consumergroup_lag_sum[15m])) > 1000
          unless 15 * sum by (job, consumergroup, topic) (delta(kafka_consumergroup_lag_sum[15m]))
          < sum by (job, consumergroup, topic) (delta(kafka_consumergroup_current_offset_sum[15m]))
        for: 30m
        keep_firing_for: 2m
        labels:
          severity: warning
        annotations:
          summary: The lag of the group {{ $labels.consumergroup }} in {{ $labels.topic }} keeps growing.
          description: Its consumers are too slow, or commit nothing in some partitions. muir group describe shows which.
      - alert: ShareGroupStuck
        expr: >-
          max by (job, consumergroup, topic, partition) (muir_consumergroup_share_lag) > 100
          and max by (job, consumergroup, topic, partition) (changes(muir_consumergroup_share_start_offset[10m])) == 0
        for: 10m
        keep_firing_for: 2m
        labels:
          severity: warning
        annotations:
          summary: The share group {{ $labels.consumergroup }} does not advance in {{ $labels.topic }}-{{ $labels.partition }}.
          description: Its consumers have ended or are stuck. Delete the group if it is not used any more.
      - alert: TenantFull
        expr: max by (job, tenant) (muir_tenant_full) > 0
        for: 2m
        keep_firing_for: 2m
        labels:
          severity: warning
        annotations:
          summary: The tenant {{ $labels.tenant }} has reached its limit of bytes.
          description: Its records are rejected until it deletes some, or gets a higher limit.
      - alert: FrequentRebalances
        expr: >-
          increase(kafka_server_group_coordinator_metrics_group_completed_rebalance_count[10m])
          + increase(kafka_server_group_coordinator_metrics_consumer_group_rebalance_count[10m])
          + increase(kafka_server_group_coordinator_metrics_share_group_rebalance_count[10m])
          + increase(kafka_server_group_coordinator_metrics_streams_group_rebalance_count[10m]) > 100
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: The groups on {{ $labels.instance }} rebalance more than ten times a minute.
          description: Look for consumers that restart, or that exceed max.poll.interval.ms.
      - alert: TransactionsCannotComplete
        expr: >-
          sum by (job) (kafka_coordinator_transaction_transactionmarkerchannelmanager_unknowndestinationqueuesize
          + kafka_coordinator_transaction_transactionmarkerchannelmanager_logappendretryqueuesize) > 0
        for: 2m
        keep_firing_for: 2m
        labels:
          severity: critical
        annotations:
          summary: The cluster {{ $labels.job }} cannot complete {{ $value }} transactions.
          description: Their producers are blocked. A partition has no leader, or __transaction_state lacks replicas.
      - alert: CertificateExpiresSoon
        expr: muir_certificate_expiry_timestamp_seconds - time() < 14 * 86400
        labels:
          severity: warning
        annotations:
          summary: The certificate {{ $labels.subject }} of {{ $labels.instance }} expires within two weeks.
          description: Replace the key store of the listener {{ $labels.listener }}. No restart is needed.
      - alert: TenantCertificateExpiresSoon
        expr: min by (tenant, use) (muir_tenant_certificate_expiry_timestamp_seconds) - time() < 14 * 86400
        labels:
          severity: warning
        annotations:
          summary: A {{ $labels.use }} certificate of the tenant {{ $labels.tenant }} expires within two weeks.
          description: Replace its ssl.keystore.certificate.chain or ssl.truststore.certificates. No restart is needed.
      - alert: ProxyUpstreamFailing
        expr: increase(muir_proxy_upstream_failures_total[2m]) > 0
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: Connections of the proxy {{ $labels.instance }} to {{ $labels.broker }} fail ({{ $labels.reason }}).
          description: Look at that broker, and at the proxy's log.
      - alert: TieredUploadsStalled
        expr: >-
          kafka_server_brokertopicmetrics_remotecopylagsegments{topic=""} > 0
          and increase(kafka_server_brokertopicmetrics_remotecopyerrors_total{topic=""}[5m]) > 0
        for: 10m
        labels:
          severity: critical
        annotations:
          summary: The broker {{ $labels.instance }} fails to upload {{ $value }} segments.
          description: Its disks fill up. muir cluster health has the cause.
      - alert: TieredRecordsUnreadable
        expr: muir_troubles{kind=~"tiered-gap|tiered-read"} > 0
        for: 5m
        labels:
          severity: critical
        annotations:
          summary: The broker {{ $labels.instance }} cannot read records in the tiered store.
          description: Check the store, and run muir tiered check.
      - alert: LinkLagging
        expr: max by (job, link) (muir_link_lag_seconds) > 300
        for: 5m
        keep_firing_for: 2m
        labels:
          severity: warning
        annotations:
          summary: The link {{ $labels.link }} is more than five minutes behind its source.
          description: A failover would lose that time. This is expected during the first copy. Look at muir link status.
      - alert: LinkFailing
        expr: max by (job, link) (muir_link_problems) > 0
        for: 5m
        keep_firing_for: 2m
        labels:
          severity: warning
        annotations:
          summary: The link {{ $labels.link }} has problems.
          description: It does not copy everything, or cannot be switched. muir link status names the causes.
      - alert: LinkPaused
        expr: max by (job, link) (muir_link_phase{phase="paused"}) == 1
        for: 1h
        labels:
          severity: warning
        annotations:
          summary: The link {{ $labels.link }} is paused.
          description: The source may delete records before they are copied. Resume or delete the link.
      - alert: LinkWithoutDriver
        expr: sum by (job, link) (muir_link_driver) == 0
        for: 2m
        labels:
          severity: critical
        annotations:
          summary: No broker drives the link {{ $labels.link }}.
          description: Groups are not copied, and a failover cannot finish. Restore a leader for its topic __muir_link.NAME.
      - alert: LinkProxySilent
        expr: max by (job, link) (muir_link_silent_proxies) > 0
        for: 5m
        keep_firing_for: 2m
        labels:
          severity: warning
        annotations:
          summary: A proxy of the link {{ $labels.link }} does not poll.
          description: It prevents a switch, and would miss a failover. muir link status names it.
      - alert: LinkSourceWritten
        expr: max by (job, link) (muir_link_late_records) > 0
        keep_firing_for: 2m
        labels:
          severity: critical
        annotations:
          summary: The source of the link {{ $labels.link }} has got records after the switch.
          description: A client avoids the proxies, and its records are not copied. Redirect it, and close the source.
      - alert: LinkHoldsWrites
        expr: muir_proxy_link_holding == 1
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: The proxy {{ $labels.instance }} holds requests for the link {{ $labels.link }}.
          description: Its clients wait. The switch cannot finish, or the proxy cannot reach the destination.
      - alert: LinkUnreachable
        expr: muir_proxy_link_silent_seconds > 60
        labels:
          severity: warning
        annotations:
          summary: The proxy {{ $labels.instance }} cannot poll the link {{ $labels.link }}.
          description: It would miss a failover, and would not serve after a restart. Its log has the error.
