# A request of one transaction arrives during the next: docs/internals/testing.md.
muir_compat_test(late-requests 180 ${BROKER} run --set offsets.topic.num.partitions=2 --set transaction.state.log.num.partitions=2
                 -- ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/late_requests_test.py)
