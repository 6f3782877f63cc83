# ShareFetch, ShareAcknowledge and dead-letter queues on running brokers: docs/features/share-groups.md.

muir_compat_test(share-delivery 400 ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/delivery_test.py)
