# Tiered storage: docs/features/tiered-storage.md.  These are the short forms; run-long has the others.
set(HERE ${CMAKE_CURRENT_SOURCE_DIR})

muir_compat_test(tiering/responses 300 ${Python3_EXECUTABLE} ${HERE}/responses_test.py)
muir_compat_test(tiering/one-node 600 ${Python3_EXECUTABLE} ${HERE}/one_node_test.py)
muir_compat_test(tiering/outages 600 ${Python3_EXECUTABLE} ${HERE}/outages_test.py)
muir_compat_test(tiering/elections 600 ${Python3_EXECUTABLE} ${HERE}/elections_test.py)
muir_compat_test(tiering/memory 600 ${Python3_EXECUTABLE} ${HERE}/memory_test.py Short)
muir_compat_test(tiering/both-ways 600 ${Python3_EXECUTABLE} ${HERE}/both_ways_test.py CompressedAndEncrypted.test_mixed_cluster)
muir_compat_test(tiering/commands 600 ${Python3_EXECUTABLE} ${HERE}/commands_test.py)
muir_compat_test(tiering/restore 600 ${Python3_EXECUTABLE} ${HERE}/restore_test.py Clusters OneNode)
muir_compat_test(tiering/settings 600 ${Python3_EXECUTABLE} ${HERE}/settings_test.py)
muir_compat_test(tiering/stores 600 ${Python3_EXECUTABLE} ${HERE}/stores_test.py S3 DiskCache)
muir_compat_test(tiering/credentials 600 ${Python3_EXECUTABLE} ${HERE}/credentials_test.py)
