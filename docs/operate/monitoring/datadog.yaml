# Gives Muir's metrics the names of Datadog's Kafka integration.  Install it as conf.d/openmetrics.d/muir.yaml of the
# Agent on each node.  An instance can give a metric only one name, so series with different labels need several.
# The check names a counter without its _total.
init_config:

instances:
  # The whole node.
  - <<: &common  # Add tags, credentials and TLS settings here.
      namespace: kafka
      tag_by_endpoint: false
      max_returned_metrics: 20000
    openmetrics_endpoint: http://127.0.0.1:9404/metrics?prefix=kafka_server_&prefix=kafka_controller_&prefix=kafka_network_&prefix=kafka_log_logflush
    exclude_metrics_by_labels: {topic: true}
    metrics:
      - kafka_server_brokertopicmetrics_bytesin: {name: net.bytes_in.rate, type: rate}
      - kafka_server_brokertopicmetrics_bytesout: {name: net.bytes_out.rate, type: rate}
      - kafka_server_brokertopicmetrics_bytesrejected: {name: net.bytes_rejected.rate, type: rate}
      - kafka_server_brokertopicmetrics_messagesin: {name: messages_in.rate, type: rate}
      - kafka_server_brokertopicmetrics_failedfetchrequests: {name: request.fetch.failed.rate, type: rate}
      - kafka_server_brokertopicmetrics_failedproducerequests: {name: request.produce.failed.rate, type: rate}
      - kafka_network_requestchannel_requestqueuesize: request.channel.queue.size
      - kafka_network_socketserver_networkprocessoravgidle_percent: net.processor.avg.idle.pct.rate
      - kafka_server_kafkarequesthandlerpool_requesthandleravgidle_percent: request.handler.avg.idle.pct.rate
      - kafka_server_socket_server_metrics_connection_count: server.socket.connection_count
      - kafka_server_replicamanager_underreplicatedpartitions: replication.under_replicated_partitions
      - kafka_server_replicamanager_underminisrpartitioncount: replication.under_min_isr_partition_count
      - kafka_server_replicamanager_partitioncount: replication.partition_count
      - kafka_server_replicamanager_leadercount: replication.leader_count
      - kafka_server_replicamanager_isrshrinks: {name: replication.isr_shrinks.rate, type: rate}
      - kafka_server_replicamanager_isrexpands: {name: replication.isr_expands.rate, type: rate}
      - kafka_server_replicafetchermanager_maxlag: replication.max_lag
      - kafka_controller_controllerstats_uncleanleaderelections: {name: replication.unclean_leader_elections.rate, type: rate}
      - kafka_controller_kafkacontroller_offlinepartitionscount: replication.offline_partitions_count
      - kafka_controller_kafkacontroller_activecontrollercount: replication.active_controller_count
      - kafka_controller_kafkacontroller_fencedbrokercount: controller.fenced_broker_count
      - kafka_controller_kafkacontroller_activebrokercount: controller.active_broker_count
      - kafka_log_logflushstats_logflushrateandtimems_count: {name: log.flush_rate.rate, type: rate}
      - kafka_server_fetchsessioncache_numincrementalfetchsessions: session.fetch.count
      - kafka_server_fetchsessioncache_incrementalfetchsessionevictions: {name: session.fetch.eviction, type: rate}
      - kafka_server_raftmetrics_current_leader: kraft.current_leader
      - kafka_server_raftmetrics_current_vote: kraft.current_vote
      - kafka_server_raftmetrics_current_epoch: kraft.current_epoch
      - kafka_server_raftmetrics_high_watermark: kraft.high_watermark
      - kafka_server_raftmetrics_log_end_offset: kraft.log_end_offset
      - kafka_server_raftmetrics_log_end_epoch: kraft.log_end_epoch
      - kafka_server_raftmetrics_append_records_rate: kraft.append_records_rate
      - kafka_server_raftmetrics_fetch_records_rate: kraft.fetch_records_rate
      - kafka_server_raftmetrics_commit_latency_avg: kraft.commit_latency_avg
      - kafka_server_raftmetrics_commit_latency_max: {name: kraft.commit_latency_max, type: gauge}
      - kafka_server_raftmetrics_election_latency_avg: kraft.election_latency_avg
      - kafka_server_raftmetrics_election_latency_max: {name: kraft.election_latency_max, type: gauge}
      - kafka_server_raftmetrics_poll_idle_ratio_avg: kraft.poll_idle_ratio_avg
      - kafka_server_raftmetrics_number_unknown_voter_connections: kraft.unknown_voter_connections
      - kafka_server_brokermetadatametrics_last_applied_record_offset: kraft.broker_metadata.last_applied_record_offset
      - kafka_server_brokermetadatametrics_last_applied_record_timestamp: kraft.broker_metadata.last_applied_record_timestamp
      - kafka_server_brokermetadatametrics_last_applied_record_lag_ms: kraft.broker_metadata.last_applied_record_lag_ms
      - kafka_server_brokermetadatametrics_metadata_load_error_count: kraft.broker_metadata.metadata_load_error_count
      - kafka_server_brokermetadatametrics_metadata_apply_error_count: kraft.broker_metadata.metadata_apply_error_count
      - kafka_server_metadataloader_currentmetadataversion: kraft.metadata_loader.current_metadata_version
      - kafka_server_metadataloader_currentcontrollerid: kraft.metadata_loader.current_controller_id
      - kafka_server_metadataloader_handleloadsnapshotcount: kraft.metadata_loader.handle_load_snapshot_count
      - kafka_server_snapshotemitter_latestsnapshotgeneratedagems: kraft.snapshot_emitter.latest_snapshot_generated_age_ms
      - kafka_server_snapshotemitter_latestsnapshotgeneratedbytes: kraft.snapshot_emitter.latest_snapshot_generated_bytes

  # Each topic.  The filter drops the totals, which have no label.
  - <<: *common
    openmetrics_endpoint: http://127.0.0.1:9404/metrics?prefix=kafka_server_brokertopicmetrics_
    raw_line_filters: ['^\w+ ']
    metrics:
      - kafka_server_brokertopicmetrics_bytesin: {name: topic.net.bytes_in.rate, type: rate}
      - kafka_server_brokertopicmetrics_bytesout: {name: topic.net.bytes_out.rate, type: rate}
      - kafka_server_brokertopicmetrics_bytesrejected: {name: topic.net.bytes_rejected.rate, type: rate}
      - kafka_server_brokertopicmetrics_messagesin: {name: topic.messages_in.rate, type: rate}

  # Produce requests.
  - <<: *common
    openmetrics_endpoint: http://127.0.0.1:9404/metrics?prefix=kafka_network_requestmetrics_totaltimems&prefix=muir_request_mean&prefix=kafka_server_delayedop
    exclude_metrics_by_labels: {request: ['^(?!Produce$)'], quantile: ['^(?!0\.99$)'], delayedOperation: ['^(?!Produce$)']}
    metrics:
      - kafka_network_requestmetrics_totaltimems: request.produce.time.99percentile
      - muir_request_mean_time_ms: request.produce.time.avg
      - kafka_network_requestmetrics_totaltimems_count: {name: request.produce.rate, type: rate}
      - kafka_server_delayedoperationpurgatory_purgatorysize: request.producer_request_purgatory.size

  # FetchConsumer requests.
  - <<: *common
    openmetrics_endpoint: http://127.0.0.1:9404/metrics?prefix=kafka_network_requestmetrics_totaltimems&prefix=muir_request_mean&prefix=kafka_server_delayedop
    exclude_metrics_by_labels: {request: ['^(?!FetchConsumer$)'], quantile: ['^(?!0\.99$)'], delayedOperation: ['^(?!Fetch$)']}
    metrics:
      - kafka_network_requestmetrics_totaltimems: request.fetch_consumer.time.99percentile
      - muir_request_mean_time_ms: request.fetch_consumer.time.avg
      - kafka_network_requestmetrics_totaltimems_count: {name: request.fetch_consumer.rate, type: rate}
      - kafka_server_delayedoperationpurgatory_purgatorysize: request.fetch_request_purgatory.size

  # FetchFollower requests.
  - <<: *common
    openmetrics_endpoint: http://127.0.0.1:9404/metrics?prefix=kafka_network_requestmetrics_totaltimems&prefix=muir_request_mean
    exclude_metrics_by_labels: {request: ['^(?!FetchFollower$)'], quantile: ['^(?!0\.99$)']}
    metrics:
      - kafka_network_requestmetrics_totaltimems: request.fetch_follower.time.99percentile
      - muir_request_mean_time_ms: request.fetch_follower.time.avg
      - kafka_network_requestmetrics_totaltimems_count: {name: request.fetch_follower.rate, type: rate}

  # Metadata requests.
  - <<: *common
    openmetrics_endpoint: http://127.0.0.1:9404/metrics?prefix=kafka_network_requestmetrics_totaltimems&prefix=muir_request_mean
    exclude_metrics_by_labels: {request: ['^(?!Metadata$)'], quantile: ['^(?!0\.99$)']}
    metrics:
      - kafka_network_requestmetrics_totaltimems: request.metadata.time.99percentile
      - muir_request_mean_time_ms: request.metadata.time.avg
