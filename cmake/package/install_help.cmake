# Runs at installation: installs the manual pages and the completion scripts, which the program makes from its commands.
cmake_path(SET prefix NORMALIZE "${CMAKE_INSTALL_PREFIX}")
cmake_path(ABSOLUTE_PATH MUIR_MANDIR BASE_DIRECTORY "${prefix}/")
cmake_path(ABSOLUTE_PATH MUIR_DATADIR BASE_DIRECTORY "${prefix}/")
file(REMOVE_RECURSE "${MUIR_SCRATCH}")

execute_process(COMMAND ${MUIR_EMULATOR} "${MUIR_PROGRAM}" manual "${MUIR_SCRATCH}/man1" COMMAND_ERROR_IS_FATAL ANY)
execute_process(COMMAND gzip -9nr "${MUIR_SCRATCH}/man1" COMMAND_ERROR_IS_FATAL ANY)
file(INSTALL "${MUIR_SCRATCH}/man1" DESTINATION "${MUIR_MANDIR}")

function(install_completion shell directory name)
  execute_process(COMMAND ${MUIR_EMULATOR} "${MUIR_PROGRAM}" completion ${shell} OUTPUT_FILE "${MUIR_SCRATCH}/${name}"
                  COMMAND_ERROR_IS_FATAL ANY)
  file(INSTALL "${MUIR_SCRATCH}/${name}" DESTINATION "${MUIR_DATADIR}/${directory}")
  set(CMAKE_INSTALL_MANIFEST_FILES "${CMAKE_INSTALL_MANIFEST_FILES}" PARENT_SCOPE)
endfunction()
install_completion(bash bash-completion/completions muir)
install_completion(fish fish/vendor_completions.d muir.fish)
if(prefix STREQUAL "/usr")
  install_completion(zsh zsh/vendor-completions _muir)
else()
  install_completion(zsh zsh/site-functions _muir)
endif()
file(REMOVE_RECURSE "${MUIR_SCRATCH}")
