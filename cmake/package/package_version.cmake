# Runs when cpack does, so that the package of a later commit is an upgrade.
execute_process(COMMAND python3 -B ${CMAKE_CURRENT_LIST_DIR}/package_version.py OUTPUT_VARIABLE CPACK_DEBIAN_PACKAGE_VERSION
                OUTPUT_STRIP_TRAILING_WHITESPACE COMMAND_ERROR_IS_FATAL ANY)
