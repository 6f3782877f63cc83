# The history checker for transactions and the workloads that it judges: docs/internals/testing.md.
set(HERE ${CMAKE_CURRENT_SOURCE_DIR})

muir_compat_test(exactly-once/checker 60 ${Python3_EXECUTABLE} ${HERE}/check_transactions_test.py)
muir_compat_test(exactly-once/scripts 600 ${Python3_EXECUTABLE} ${HERE}/scripts_test.py)

# A fixed seed chooses the same order of faults each time.
set(FAULTS ${Python3_EXECUTABLE} ${HERE}/transaction_faults_test.py)
muir_compat_test(exactly-once/one-node 600 ${FAULTS} --nodes 1 --rounds 3 --seed 1)
muir_compat_test(exactly-once/three-nodes 600 ${FAULTS} --nodes 3 --rounds 2 --seed 2)
muir_compat_test(exactly-once/version-1 600 ${FAULTS} --nodes 3 --rounds 1 --seed 3 --transaction-version 1)
set_tests_properties(compat/exactly-once/one-node compat/exactly-once/three-nodes compat/exactly-once/version-1
                     PROPERTIES SKIP_RETURN_CODE 77)
