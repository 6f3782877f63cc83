# Mixed clusters without client load: metadata levels, older releases, and quorums.  These are the short forms.
muir_compat_test(migration/levels 900 ${Python3_EXECUTABLE} ${CMAKE_CURRENT_LIST_DIR}/levels_test.py 4.1 --levels 27)
muir_compat_test(migration/quorums 900 ${Python3_EXECUTABLE} ${CMAKE_CURRENT_LIST_DIR}/quorums_test.py 4.4 --only upgrade join)
muir_compat_test(migration/other-levels 600 ${Python3_EXECUTABLE} ${CMAKE_CURRENT_LIST_DIR}/other_levels_test.py)
