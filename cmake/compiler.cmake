# The options of the compiler, its cache, batches of sources, and precompiled headers.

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
  if(MUIR_FUZZ)
    add_link_options(-no-pie)  # Relocations would take a quarter of a second at each start.
  endif()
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
if(MUIR_SOURCES_PER_BATCH GREATER 1 AND CMAKE_CXX_COMPILER_ID STREQUAL "GNU")
  add_compile_options(-Wno-subobject-linkage)  # In a batch, gcc takes each source for a header.
endif()
if(CMAKE_CXX_COMPILER_ID STREQUAL "GNU")  # What ccache needs of a precompiled header.
  add_compile_options(-fpch-preprocess)
else()
  add_compile_options("SHELL:-Xclang -fno-pch-timestamp")
endif()
include_directories(${CMAKE_SOURCE_DIR} ${CMAKE_BINARY_DIR}/generated)

# GCC confuses the profiles of small functions from one line of a template, and warns thousands of times.
# Functions that the profile has not seen are optimised as usual.
set(MUIR_PROFILE_OPTIONS -fprofile-use -fprofile-partial-training -fprofile-correction -flto=auto -w)
if(MUIR_PROFILE_STEP STREQUAL "generate")
  set(MUIR_PROFILE_OPTIONS -fprofile-generate)
endif()

# muir_batched(target): compiles several sources of the target at once, so that their headers are parsed only once.
# The batches have about the same size, because a small last batch costs nearly as much as a full one.
function(muir_batched target)
  get_target_property(sources ${target} SOURCES)
  set(count 0)
  foreach(source ${sources})
    get_source_file_property(is_alone ${source} SKIP_UNITY_BUILD_INCLUSION)
    if(source IN_LIST MUIR_ALONE OR is_alone)
      set_source_files_properties(${source} PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON)
    elseif(NOT source MATCHES "^[$]")
      math(EXPR count "${count} + 1")
    endif()
  endforeach()
  if(MUIR_SOURCES_PER_BATCH GREATER 1 AND count GREATER 1)
    math(EXPR batches "(${count} + ${MUIR_SOURCES_PER_BATCH} - 1) / ${MUIR_SOURCES_PER_BATCH}")
    math(EXPR size "(${count} + ${batches} - 1) / ${batches}")
    set_target_properties(${target} PROPERTIES UNITY_BUILD ON UNITY_BUILD_BATCH_SIZE ${size})
  endif()
endfunction()

# muir_compile(target header level): gives a target the header cmake/precompiled/HEADER.h and its optimization.  `hot`
# is that of the build type, `cold` is -O1, which takes two thirds of the time, and `test` is none.  With sanitizers only
# the code with the header `base` is optimised: the rest takes far longer to compile than to test.
function(muir_compile target header level)
  if(MUIR_SOURCES_PER_BATCH EQUAL 1)
    set(header base)  # A larger one would hide a missing #include.
  endif()
  set(headers ${CMAKE_SOURCE_DIR}/cmake/precompiled/${header}.h)
  set(libraries dependencies)
  set(options "")
  if(level STREQUAL "test")
    list(APPEND headers ${CMAKE_SOURCE_DIR}/cmake/precompiled/test.h)
    list(APPEND libraries GTest::gmock)
    set(options -O0 -U_FORTIFY_SOURCE)
  elseif(CMAKE_BUILD_TYPE STREQUAL "Debug")
    set(level debug)
    if(NOT header STREQUAL "base")
      set(options -O0)
    endif()
  elseif(level STREQUAL "cold")
    # These four passes take an eighth of gcc's time.
    set(options -O1 "$<$<CXX_COMPILER_ID:GNU>:-fno-tree-pta;-fno-ipa-modref;-fno-tree-dominator-opts;-fno-tree-fre>")
  elseif(MUIR_PROFILE_STEP)
    target_compile_options(${target} PRIVATE ${MUIR_PROFILE_OPTIONS} "SHELL:-include ${headers}")
    return()
  endif()
  set(precompiled precompiled_${header}_${level})
  if(NOT TARGET ${precompiled})
    add_library(${precompiled} OBJECT EXCLUDE_FROM_ALL ${CMAKE_SOURCE_DIR}/cmake/precompiled/empty.cc)
    target_compile_options(${precompiled} PRIVATE ${options})
    target_link_libraries(${precompiled} PRIVATE ${libraries})
    target_precompile_headers(${precompiled} PRIVATE ${headers})
    if(NOT header STREQUAL "base")
      add_dependencies(${precompiled} messages)
    endif()
  endif()
  target_compile_options(${target} PRIVATE ${options})
  target_link_libraries(${target} PRIVATE ${libraries})
  target_precompile_headers(${target} REUSE_FROM ${precompiled})
endfunction()
