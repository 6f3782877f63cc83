# Runs in each build: writes OUTPUT, which defines the constants of server/process/start/version.h, if they have changed.
set(source ${CMAKE_CURRENT_LIST_DIR}/..)
if(NOT COMMIT AND EXISTS ${source}/.git)  # Without the check, git would describe a repository around this tree.
  execute_process(COMMAND git -C ${source} describe --always --abbrev=8 --dirty --exclude=*
                  OUTPUT_VARIABLE COMMIT OUTPUT_STRIP_TRAILING_WHITESPACE ERROR_QUIET)
endif()
if(NOT COMMIT)
  set(COMMIT unknown)
elseif(NOT COMMIT MATCHES "^[-.0-9A-Za-z]+$")
  message(FATAL_ERROR "MUIR_COMMIT may have only letters, digits, dots and dashes: ${COMMIT}")
endif()
file(CONFIGURE OUTPUT ${OUTPUT} CONTENT [[
#include "server/process/start/version.h"

const std::string_view muir::server::kVersion = "@VERSION@";
const std::string_view muir::server::kCommit = "@COMMIT@";
]] @ONLY)
