# Groups of every type with real clients and Kafka's tools.  `./dev suites groups` runs the long forms.

set(HERE ${CMAKE_CURRENT_SOURCE_DIR})
muir_compat_test(groups/checker 60 ${Python3_EXECUTABLE} ${HERE}/group_checker_test.py)
muir_compat_test(groups/tools 400 ${Python3_EXECUTABLE} ${HERE}/tools_test.py)
muir_compat_test(groups/churn 600 ${Python3_EXECUTABLE} ${HERE}/churn_test.py short)
