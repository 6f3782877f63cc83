# The quick client suites through the proxy and inside a tenant.  `./dev suites proxy` runs all suites in every set-up.

set(PROXY_SUITES ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/proxy_suites.py
    --every-version-test $<TARGET_FILE:every_version_test> --suite every-version --suite timestamps --suite topic-ids)
muir_compat_test(proxy-suites/proxy 300 ${PROXY_SUITES} muir-1 muir-3)
muir_compat_test(proxy-suites/tenant 300 ${PROXY_SUITES} tenant-1 tenant-3)
set_tests_properties(compat/proxy-suites/proxy compat/proxy-suites/tenant PROPERTIES SKIP_RETURN_CODE 77)
