# The tools for operators: those that read files, the balancer, the doctor, and the files for containers.

set(HERE ${CMAKE_CURRENT_SOURCE_DIR})
muir_compat_test(tools/offline 400 ${Python3_EXECUTABLE} ${HERE}/offline_test.py)
muir_compat_test(tools/server-scripts 300 ${Python3_EXECUTABLE} ${HERE}/server_scripts_test.py)
muir_compat_test(tools/balance 600 ${Python3_EXECUTABLE} ${HERE}/balance_test.py)
muir_compat_test(tools/doctor 300 ${Python3_EXECUTABLE} ${HERE}/doctor_test.py)
muir_compat_test(tools/troubles 600 ${Python3_EXECUTABLE} ${HERE}/troubles_test.py)
muir_compat_test(tools/system-topics 400 ${Python3_EXECUTABLE} ${HERE}/system_topics_test.py)
# The system's Python has the package python3-yaml.
muir_compat_test(tools/container-files 600 /usr/bin/python3 ${HERE}/container_files_test.py)
set_tests_properties(compat/tools/server-scripts compat/tools/container-files PROPERTIES SKIP_RETURN_CODE 77)
