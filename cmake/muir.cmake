# How every folder of this tree is built: a library of its *.cc, one test program of its *_test.cc, a libFuzzer program
# for each *_fuzz.cc and a Google Benchmark program for each *_bench.cc.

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
add_library(RE2 ALIAS PkgConfig::RE2)
pkg_check_modules(PUGIXML REQUIRED IMPORTED_TARGET pugixml)
find_path(CURL_HEADERS curl/curl.h REQUIRED)  # The library is loaded at its first use.
pkg_check_modules(SASL2 REQUIRED IMPORTED_TARGET libsasl2)
# CMake 3.25 reads -isystem from its cache in another way than from pkg-config, which would compile auth/sasl twice.
unset(__pkg_config_checked_KERBEROS CACHE)
pkg_check_modules(KERBEROS REQUIRED IMPORTED_TARGET mit-krb5-gssapi mit-krb5)

find_program(CCACHE ccache)
if(CCACHE)
  # Relative to the tree, so that a second clone finds what the first has compiled.
  set(CMAKE_CXX_COMPILER_LAUNCHER env CCACHE_BASEDIR=${CMAKE_SOURCE_DIR} CCACHE_NOHASHDIR=true
      CCACHE_PCH_EXTSUM=true CCACHE_SLOPPINESS=pch_defines,time_macros ${CMAKE_SOURCE_DIR}/cmake/cached-compile ${CCACHE})
endif()
find_program(MOLD mold)
if(MOLD AND NOT CMAKE_CROSSCOMPILING)
  add_link_options(-fuse-ld=mold)
endif()

# What every server of the last fifteen years has; instructions that are newer are chosen at run time.
if(CMAKE_SYSTEM_PROCESSOR MATCHES "x86_64|amd64|AMD64")
  set(baseline -march=x86-64-v2)
endif()
# Warnings are errors only with the compilers that CI uses: others have warnings of their own, and users want a program.
if((CMAKE_CXX_COMPILER_ID STREQUAL "GNU" AND CMAKE_CXX_COMPILER_VERSION VERSION_LESS 13)
   OR (CMAKE_CXX_COMPILER_ID STREQUAL "Clang" AND CMAKE_CXX_COMPILER_VERSION VERSION_LESS 20))
  set(as_errors -Werror)
endif()
add_compile_options(-Wall -Wextra ${as_errors} -Wno-missing-field-initializers -fno-omit-frame-pointer ${baseline}
                    -pthread)
add_compile_definitions(SPDLOG_FMT_EXTERNAL BOOST_ASIO_NO_DEPRECATED)
if(CMAKE_CXX_COMPILER_ID STREQUAL "GNU")
  # gcc 12 sees through what it inlines of its own library and warns of paths that are not there.
  add_compile_options(-Wno-maybe-uninitialized -Wno-array-bounds -Wno-stringop-overflow -Wno-stringop-overread -Wno-restrict)
  add_compile_options(--param=ggc-min-heapsize=524288)  # The compiler collects its garbage only above 1 GiB.
else()
  add_compile_options(-Wno-deprecated-declarations)  # Of gcc's own library: stable_sort uses what C++20 deprecates.
endif()
if(MUIR_SANITIZE)
  add_compile_options(-fsanitize=${MUIR_SANITIZE} -fno-sanitize-recover=all)
  add_link_options(-fsanitize=${MUIR_SANITIZE})
endif()
if(MUIR_FUZZ)
  add_compile_options(-fsanitize=fuzzer-no-link)
endif()
if(NOT MUIR_SANITIZE AND NOT MUIR_FUZZ)
  # A write past an end that the tests have not found is to end the process, and not to be somebody's way in.
  add_compile_options(-fstack-protector-strong)
  add_compile_definitions(_GLIBCXX_ASSERTIONS $<$<NOT:$<CONFIG:Debug>>:_FORTIFY_SOURCE=2>)
  add_link_options(-Wl,-z,relro,-z,now)
endif()

# Batches include their sources by absolute paths.  Messages and the compiler cache get the same names in every clone.
add_compile_options(-fmacro-prefix-map=${CMAKE_SOURCE_DIR}/=)
if(MUIR_BATCH_SIZE GREATER 1 AND CMAKE_CXX_COMPILER_ID STREQUAL "GNU")
  add_compile_options(-Wno-subobject-linkage)  # In a batch, gcc takes each source for a header.
endif()

# muir_batched(target): compiles several sources of the target at once, so that their headers are parsed only once.
# The batches have about the same size, because a small last batch costs nearly as much as a full one.
function(muir_batched target)
  if(MUIR_BATCH_SIZE LESS 2)
    return()
  endif()
  get_target_property(sources ${target} SOURCES)
  list(LENGTH sources count)
  math(EXPR batches "${count} / ${MUIR_BATCH_SIZE}")
  if(batches EQUAL 0)
    set(batches 1)
  endif()
  math(EXPR size "(${count} + ${batches} - 1) / ${batches}")
  set_target_properties(${target} PROPERTIES UNITY_BUILD ON UNITY_BUILD_BATCH_SIZE ${size})
endfunction()

# muir_compiled_alone(source...): keeps sources out of the batches.
function(muir_compiled_alone)
  set_source_files_properties(${ARGN} PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON)
endfunction()

include_directories(${CMAKE_SOURCE_DIR} ${CMAKE_BINARY_DIR}/generated)

# muir_precompiled(name header [option or library...]): a header that targets compiled with the same options share.
function(muir_precompiled name header)
  add_library(${name} OBJECT ${CMAKE_SOURCE_DIR}/cmake/precompiled.cc)
  set(options ${ARGN})
  list(FILTER options INCLUDE REGEX "^-")
  set(libraries ${ARGN})
  list(FILTER libraries EXCLUDE REGEX "^-")
  target_compile_options(${name} PRIVATE ${options})
  target_link_libraries(${name} PRIVATE fmt::fmt Threads::Threads ${libraries})
  target_precompile_headers(${name} PRIVATE ${CMAKE_SOURCE_DIR}/cmake/${header})
endfunction()
if(CMAKE_CXX_COMPILER_ID STREQUAL "GNU")  # What ccache needs of a precompiled header.
  add_compile_options(-fpch-preprocess)
else()
  add_compile_options("SHELL:-Xclang -fno-pch-timestamp")
endif()
muir_precompiled(precompiled precompiled.h)
set(MUIR_RARE_OPTIMIZATION -O1)
if(MUIR_SANITIZE)
  set(MUIR_RARE_OPTIMIZATION -O0)
endif()
muir_precompiled(precompiled_rare precompiled.h ${MUIR_RARE_OPTIMIZATION})
set_target_properties(precompiled_rare PROPERTIES EXCLUDE_FROM_ALL ON)
if(MUIR_TESTS)
  muir_precompiled(precompiled_test precompiled_test.h -O0 -U_FORTIFY_SOURCE GTest::gmock)
endif()
if(MUIR_SANITIZE AND MUIR_UNIT_TESTS)
  muir_precompiled(precompiled_server precompiled_server.h -O0 wire_schema)
  muir_precompiled(precompiled_server_test precompiled_server_test.h -O0 -U_FORTIFY_SOURCE wire_schema GTest::gmock)
endif()

# muir_header_for(variable folder dependency...): the precompiled header of a folder.  With sanitizers, the folders that
# build on the metadata share a larger one and are not optimised: they take far longer to compile than to test.
function(muir_header_for variable folder)
  set(${variable} precompiled PARENT_SCOPE)
  if(TARGET precompiled_server AND (folder STREQUAL "server/metadata" OR "server/metadata" IN_LIST ARGN))
    set(${variable} precompiled_server PARENT_SCOPE)
  endif()
endfunction()

function(muir_use_header target header)
  target_precompile_headers(${target} REUSE_FROM ${header})
  if(header STREQUAL "precompiled_server")
    target_compile_options(${target} PRIVATE -O0)
  endif()
endfunction()

# muir_unoptimized(target...): for programs of compat-tests that take longer to compile than to run.
function(muir_unoptimized)
  foreach(target ${ARGN})
    target_compile_options(${target} PRIVATE -O0 -U_FORTIFY_SOURCE)
    target_link_libraries(${target} PRIVATE fmt::fmt GTest::gmock)
    target_precompile_headers(${target} REUSE_FROM precompiled_test)
  endforeach()
endfunction()

# muir_lightly_optimized(target...): compiles with -O1, which takes two thirds of the time; with sanitizers, with -O0.
function(muir_lightly_optimized)
  foreach(target ${ARGN})
    target_compile_options(${target} PRIVATE ${MUIR_RARE_OPTIMIZATION})
    target_precompile_headers(${target} REUSE_FROM precompiled_rare)
  endforeach()
endfunction()

# How many inputs a fuzzer tries in a test.  Code that reads bytes from unauthenticated clients gets about a minute's
# worth, the rest some seconds'.  Seed and count are fixed, so that a slow machine tries the same inputs.  Run a program
# without -seed and -runs to search further.
set(MUIR_FUZZ_RUNS 80000)
set(MUIR_FUZZ_RUNS_gssapi_exchange_fuzz 800000)
set(MUIR_FUZZ_RUNS_sasl_exchange_fuzz 1100000)
set(MUIR_FUZZ_RUNS_unauthenticated_fuzz 30000)
set(MUIR_FUZZ_RUNS_group_kinds_fuzz 4000)
set(MUIR_FUZZ_RUNS_group_record_fuzz 12000)
set(MUIR_FUZZ_RUNS_state_batch_fuzz 8000)
set(MUIR_FUZZ_RUNS_log_recovery_fuzz 16000)
set(MUIR_FUZZ_RUNS_payload_schema_fuzz 20000)
set(MUIR_FUZZ_RUNS_properties_fuzz 10000)
set(MUIR_FUZZ_RUNS_segment_objects_fuzz 4000)
set(MUIR_FUZZ_RUNS_source_metadata_fuzz 10000)
set(MUIR_FUZZ_RUNS_cloud_documents_fuzz 20000)

# muir_fuzzer(program source...): a libFuzzer program and the test that runs it.
function(muir_fuzzer program)
  add_executable(${program} ${ARGN})
  target_link_options(${program} PRIVATE -fsanitize=fuzzer)
  set(runs ${MUIR_FUZZ_RUNS})
  if(DEFINED MUIR_FUZZ_RUNS_${program})
    set(runs ${MUIR_FUZZ_RUNS_${program}})
  endif()
  add_test(NAME fuzz/${program} COMMAND ${program} -seed=1 -runs=${runs} -rss_limit_mb=2048 -verbosity=0
           -artifact_prefix=${CMAKE_BINARY_DIR}/)
  # The deep tier runs it at the lowest priority.  libFuzzer itself reports an input that hangs.
  set_tests_properties(fuzz/${program} PROPERTIES TIMEOUT 3600 LABELS fuzz)
endfunction()

# muir_testing_library(name dir header folder...): what the tests of a folder, and of folders that depend on it, share.
function(muir_testing_library name dir header)
  file(GLOB sources CONFIGURE_DEPENDS ${dir}/*_testing.cc)
  set(libraries ${name} GTest::gmock)
  foreach(folder ${ARGN})
    string(REPLACE "/" "_" folder ${folder})
    list(APPEND libraries ${folder}_testing)
  endforeach()
  if(sources)
    add_library(${name}_testing STATIC EXCLUDE_FROM_ALL ${sources})
    muir_use_header(${name}_testing ${header})
    target_link_libraries(${name}_testing PUBLIC ${libraries})
  else()
    add_library(${name}_testing INTERFACE)
    target_link_libraries(${name}_testing INTERFACE ${libraries})
  endif()
endfunction()

# muir_library(folder [DEPENDS folder...] [TEST_DEPENDS folder...] [LINK library...] [PRIVATE_LINK library...]): the targets
# of one folder.  TEST_DEPENDS are the folders that only its tests include.  Targets that depend on it see the headers of
# what is linked, unless it is linked privately.  The files *_testing.cc are a library of their own, for tests only.
function(muir_library folder)
  cmake_parse_arguments(ARG "" "" "DEPENDS;TEST_DEPENDS;LINK;PRIVATE_LINK;SOURCES" ${ARGN})
  string(REPLACE "/" "_" name ${folder})
  set(dir ${CMAKE_SOURCE_DIR}/${folder})
  file(GLOB sources CONFIGURE_DEPENDS ${dir}/*.cc)
  file(GLOB tests CONFIGURE_DEPENDS ${dir}/*_test.cc)
  file(GLOB fuzzers CONFIGURE_DEPENDS ${dir}/*_fuzz.cc)
  file(GLOB benches CONFIGURE_DEPENDS ${dir}/*_bench.cc)
  list(FILTER sources EXCLUDE REGEX "(_(test|fuzz|bench|testing)|/main)\\.cc$")
  list(APPEND sources ${ARG_SOURCES})

  set(deps ${ARG_LINK})
  foreach(dep ${ARG_DEPENDS})
    string(REPLACE "/" "_" dep ${dep})
    list(APPEND deps ${dep})
  endforeach()
  muir_header_for(header ${folder} ${ARG_DEPENDS})
  if(sources)
    add_library(${name} STATIC ${sources})
    muir_batched(${name})
    if(name STREQUAL "server_handlers")
      target_precompile_headers(${name} PRIVATE ${CMAKE_SOURCE_DIR}/cmake/precompiled_${name}.h)
      target_compile_options(${name} PRIVATE $<$<STREQUAL:${header},precompiled_server>:-O0>)
    else()
      muir_use_header(${name} ${header})
    endif()
    target_link_libraries(${name} PUBLIC ${deps} fmt::fmt Threads::Threads PRIVATE ${ARG_PRIVATE_LINK})
  else()
    add_library(${name} INTERFACE)
    target_link_libraries(${name} INTERFACE ${deps} fmt::fmt Threads::Threads)
  endif()

  if(MUIR_TESTS)
    muir_testing_library(${name} ${dir} ${header} ${ARG_DEPENDS} ${ARG_TEST_DEPENDS})
  endif()
  if(tests AND MUIR_UNIT_TESTS)
    add_executable(${name}_test ${tests})
    muir_batched(${name}_test)
    target_precompile_headers(${name}_test REUSE_FROM ${header}_test)
    # What is tested is optimised; its tests need not be.
    target_compile_options(${name}_test PRIVATE -O0 -U_FORTIFY_SOURCE)
    target_link_libraries(${name}_test PRIVATE ${name}_testing ${ARG_PRIVATE_LINK} GTest::gmock GTest::gtest_main)
    add_test(NAME ${folder} COMMAND ${name}_test WORKING_DIRECTORY ${CMAKE_SOURCE_DIR})
    set_tests_properties(${folder} PROPERTIES TIMEOUT 600 LABELS unit)
  endif()
  if(MUIR_FUZZ)
    foreach(fuzzer ${fuzzers})
      get_filename_component(program ${fuzzer} NAME_WE)
      muir_fuzzer(${program} ${fuzzer})
      target_link_libraries(${program} PRIVATE ${name}_testing)
      muir_use_header(${program} ${header})
    endforeach()
  endif()
  if(benches AND NOT MUIR_FUZZ AND NOT MUIR_SANITIZE)
    find_package(benchmark QUIET)
    if(NOT benchmark_FOUND)
      set(benches "")
    endif()
    foreach(bench ${benches})
      get_filename_component(program ${bench} NAME_WE)
      add_executable(${program} EXCLUDE_FROM_ALL ${bench})
      target_link_libraries(${program} PRIVATE ${name} benchmark::benchmark_main)
    endforeach()
  endif()
endfunction()

# muir_runs_rarely(folder...): optimizes folders that serve no records only lightly.
function(muir_runs_rarely)
  if(CMAKE_BUILD_TYPE STREQUAL "Debug" AND NOT MUIR_SANITIZE)
    return()
  endif()
  foreach(folder ${ARGN})
    string(REPLACE "/" "_" name ${folder})
    get_target_property(header ${name} PRECOMPILE_HEADERS_REUSE_FROM)
    if(header STREQUAL "precompiled")
      muir_lightly_optimized(${name})
    endif()
  endforeach()
endfunction()

# muir_messages(folder DEPENDS folder...): the types, field tables and hot codecs that wire/generator writes into the
# build tree from the schema files of `folder`, and the folder's own sources.
function(muir_messages folder)
  set(generator ${CMAKE_SOURCE_DIR}/wire/generator)
  file(GLOB schemas CONFIGURE_DEPENDS ${CMAKE_SOURCE_DIR}/${folder}/*.schema)
  file(GLOB scripts CONFIGURE_DEPENDS ${generator}/*.py)
  list(FILTER scripts EXCLUDE REGEX "_test\\.py$")
  set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${generator}/generate.py)
  set(generate ${Python3_EXECUTABLE} -B ${generator}/generate.py)
  set(arguments ${CMAKE_SOURCE_DIR}/${folder} ${CMAKE_BINARY_DIR}/generated)
  execute_process(COMMAND ${generate} --list ${arguments} OUTPUT_VARIABLE files COMMAND_ERROR_IS_FATAL ANY)
  string(STRIP "${files}" files)
  string(REPLACE "\n" ";" files "${files}")
  add_custom_command(OUTPUT ${files} COMMAND ${generate} ${arguments} DEPENDS ${schemas} ${scripts}
                     COMMENT "Generating the messages of ${folder}" VERBATIM)
  muir_compiled_alone(${files})  # The generator has batched them.
  muir_library(${folder} ${ARGN} SOURCES ${files})
  if(NOT MUIR_UNIT_TESTS)
    return()
  endif()
  add_test(NAME wire/generator COMMAND ${Python3_EXECUTABLE} -B -m unittest discover -p "*_test.py"
           WORKING_DIRECTORY ${generator})
  set_tests_properties(wire/generator PROPERTIES TIMEOUT 60 LABELS unit)
endfunction()

# muir_embedded_files(variable folder): sets `variable` to a generated source that contains the files of `folder`.
function(muir_embedded_files variable folder)
  set(source ${CMAKE_BINARY_DIR}/generated/${folder}/files.cc)
  set(script ${CMAKE_SOURCE_DIR}/cmake/embed_files.cmake)
  file(GLOB files CONFIGURE_DEPENDS ${CMAKE_SOURCE_DIR}/${folder}/*)
  add_custom_command(OUTPUT ${source} DEPENDS ${files} ${script} COMMENT "Embedding the files of ${folder}" VERBATIM
                     COMMAND ${CMAKE_COMMAND} -DDIRECTORY=${CMAKE_SOURCE_DIR}/${folder} -DOUTPUT=${source} -P ${script})
  set(${variable} ${source} PARENT_SCOPE)
endfunction()

# muir_version_source(variable): sets `variable` to a generated source with the version and the commit.  It is compiled
# alone, because it changes with each commit.
function(muir_version_source variable)
  set(source ${CMAKE_BINARY_DIR}/generated/server/process/version.cc)
  add_custom_target(version_source BYPRODUCTS ${source} COMMENT "Checking the commit" VERBATIM
                    COMMAND ${CMAKE_COMMAND} -DOUTPUT=${source} -DVERSION=${PROJECT_VERSION} -DCOMMIT=${MUIR_COMMIT}
                            -P ${CMAKE_SOURCE_DIR}/cmake/write_version.cmake)
  muir_compiled_alone(${source})
  set(${variable} ${source} PARENT_SCOPE)
endfunction()

# muir_handlers(folder ...): a library of handlers, one file per API.  Writes all_apis() from the names of the files.
function(muir_handlers folder)
  set(table ${CMAKE_BINARY_DIR}/generated/${folder}/all_apis.cc)
  file(GLOB files CONFIGURE_DEPENDS RELATIVE ${CMAKE_SOURCE_DIR}/${folder} ${CMAKE_SOURCE_DIR}/${folder}/*.cc)
  list(FILTER files EXCLUDE REGEX "_(test|fuzz)\\.cc$")
  list(TRANSFORM files REPLACE "\\.cc$" "_handler")
  list(TRANSFORM files APPEND "::api()" OUTPUT_VARIABLE calls)
  list(JOIN calls ",\n          " calls)
  list(TRANSFORM files REPLACE ".+" "namespace \\0 { Api api()$<SEMICOLON> }" OUTPUT_VARIABLE declarations)
  list(JOIN declarations "\n" declarations)
  string(REPLACE "$<SEMICOLON>" ";" declarations "${declarations}")
  file(CONFIGURE OUTPUT ${table} CONTENT "#include \"${folder}/all_apis.h\"

namespace muir::server {

${declarations}

std::vector<Api> all_apis() {
  return {${calls}};
}

}  // namespace muir::server
" @ONLY)
  muir_library(${folder} ${ARGN} SOURCES ${table})
endfunction()

# muir_profile_guided(folder...): the path of Produce and Fetch, which a release optimises by a profile and at link time.
# Functions that the profile has not seen are optimised as usual.
function(muir_profile_guided)
  if(NOT MUIR_PROFILE_STEP)
    return()
  endif()
  set(options_generate -fprofile-generate)
  # GCC confuses the profiles of small functions from one line of a template, and warns thousands of times.
  set(options_use -fprofile-use -fprofile-partial-training -fprofile-correction -flto=auto -w)
  foreach(folder ${ARGN})
    string(REPLACE "/" "_" name ${folder})
    target_compile_options(${name} PRIVATE ${options_${MUIR_PROFILE_STEP}})
    set_target_properties(${name} PROPERTIES DISABLE_PRECOMPILE_HEADERS ON)
    target_compile_options(${name} PRIVATE "SHELL:-include ${CMAKE_SOURCE_DIR}/cmake/precompiled.h")
  endforeach()
  target_link_options(muir PRIVATE ${options_${MUIR_PROFILE_STEP}} -fuse-ld=bfd)
endfunction()
