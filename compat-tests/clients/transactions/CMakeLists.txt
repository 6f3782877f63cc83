# Transactions as the Java clients and tools use them.  `./dev suites transactions` runs Kafka Streams, Kafka Connect and Flink.

muir_compat_test(transactions/java 300 ${BROKER} run --set group.initial.rebalance.delay.ms=0
                 --set offsets.topic.num.partitions=3 --set transaction.state.log.num.partitions=3
                 --set transaction.abort.timed.out.transaction.cleanup.interval.ms=200
                 -- ${JAVA} -J-Dlog.level=off muir.compat.TransactionTools)
muir_compat_test(transactions/copier 400 ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/exactly_once_test.py copier)
muir_compat_test(directory-swap/transactions 400 ${Python3_EXECUTABLE}
                 ${CMAKE_CURRENT_SOURCE_DIR}/../../storage/disk/open_transactions_test.py)
