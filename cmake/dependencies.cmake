# Finds the libraries of others, and collects them in the target `dependencies`.

find_package(Threads REQUIRED)
find_package(Boost 1.81 REQUIRED COMPONENTS json url)
find_package(fmt REQUIRED)
find_package(spdlog REQUIRED)
set(MUIR_UNIT_TESTS OFF)
set(MUIR_CLIENT_TESTS OFF)
if(MUIR_TESTS STREQUAL "unit")
  set(MUIR_UNIT_TESTS ON)
elseif(MUIR_TESTS STREQUAL "clients")
  set(MUIR_CLIENT_TESTS ON)
elseif(MUIR_TESTS)
  set(MUIR_UNIT_TESTS ON)
  set(MUIR_CLIENT_TESTS ON)
endif()
if(MUIR_TESTS)
  find_package(GTest REQUIRED)
  find_package(benchmark QUIET)
endif()
find_package(CLI11 REQUIRED)
find_path(PROTOZERO_HEADERS protozero/pbf_reader.hpp REQUIRED)
find_package(OpenSSL 3 REQUIRED COMPONENTS Crypto SSL)
find_package(ZLIB REQUIRED)
find_package(PkgConfig REQUIRED)
find_package(Python3 REQUIRED COMPONENTS Interpreter)
pkg_check_modules(LZ4 REQUIRED IMPORTED_TARGET liblz4)
pkg_check_modules(SNAPPY IMPORTED_TARGET snappy)
pkg_check_modules(ZSTD REQUIRED IMPORTED_TARGET libzstd)
pkg_check_modules(RE2 REQUIRED IMPORTED_TARGET re2)
pkg_check_modules(PUGIXML REQUIRED IMPORTED_TARGET pugixml)
find_path(CURL_HEADERS curl/curl.h REQUIRED)  # The library is loaded at its first use.
pkg_check_modules(SASL2 REQUIRED IMPORTED_TARGET libsasl2)
# CMake 3.25 reads -isystem from its cache in another way than from pkg-config, which would compile everything twice.
unset(__pkg_config_checked_KERBEROS CACHE)
pkg_check_modules(KERBEROS REQUIRED IMPORTED_TARGET mit-krb5-gssapi mit-krb5)

# Every source gets the same options, so that one precompiled header fits all.  The linker drops what a program does not use.
add_library(dependencies INTERFACE)
target_link_options(dependencies INTERFACE -Wl,--as-needed)
target_link_libraries(dependencies INTERFACE Threads::Threads fmt::fmt spdlog::spdlog Boost::json Boost::url CLI11::CLI11
                      OpenSSL::SSL OpenSSL::Crypto ZLIB::ZLIB PkgConfig::LZ4 PkgConfig::SNAPPY PkgConfig::ZSTD
                      PkgConfig::RE2 PkgConfig::PUGIXML PkgConfig::SASL2 PkgConfig::KERBEROS)
