# Kafka Streams with the streams protocol.  `./dev suites groups` also runs it with the classic one.

muir_compat_test(streams-groups 400 ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/streams_test.py
                 "^streams: (a standby|kafka-streams-groups)")
