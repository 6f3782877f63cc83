# A project that takes Muir from a git URL, with nothing set but the directory to install to.
cmake_minimum_required(VERSION 3.25)
project(uses_muir NONE)
include(ExternalProject)
set(MUIR_TARGET muir CACHE STRING "What to build")
set(MUIR_INSTALL_OPTIONS "" CACHE STRING "Of cmake --install")
ExternalProject_Add(muir
  GIT_REPOSITORY ${MUIR_GIT_URL}
  GIT_TAG ${MUIR_GIT_TAG}
  # The build is within the sources, where ccache finds what other clones have compiled.
  SOURCE_DIR ${CMAKE_BINARY_DIR}/muir
  BINARY_DIR ${CMAKE_BINARY_DIR}/muir/build
  PATCH_COMMAND ${CMAKE_COMMAND} -E make_directory <BINARY_DIR>
  INSTALL_DIR ${CMAKE_BINARY_DIR}/installed
  CMAKE_ARGS -DCMAKE_INSTALL_PREFIX=<INSTALL_DIR>
  BUILD_COMMAND ${CMAKE_COMMAND} --build <BINARY_DIR> --target ${MUIR_TARGET}
  INSTALL_COMMAND ${CMAKE_COMMAND} --install <BINARY_DIR> ${MUIR_INSTALL_OPTIONS})
