# The sources that the build writes to build/generated/FOLDER.  They belong to the library of that folder.

# muir_generate_messages(folder): the types, field tables and hot codecs that wire/generator makes of the schema files.
function(muir_generate_messages folder)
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
  add_custom_target(messages DEPENDS ${files})
  list(FILTER files INCLUDE REGEX "\\.cc$")
  set_source_files_properties(${files} PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON)  # The generator has batched them.
  set_property(GLOBAL APPEND PROPERTY MUIR_GENERATED ${files})
  if(NOT MUIR_UNIT_TESTS)
    return()
  endif()
  add_test(NAME wire/generator COMMAND ${Python3_EXECUTABLE} -B -m unittest discover -p "*_test.py"
           WORKING_DIRECTORY ${generator})
  set_tests_properties(wire/generator PROPERTIES TIMEOUT 60 LABELS "wire;first")
endfunction()

# muir_embed_files(folder): a source that contains the files of the folder.
function(muir_embed_files folder)
  set(source ${CMAKE_BINARY_DIR}/generated/${folder}/files.cc)
  set(script ${CMAKE_SOURCE_DIR}/cmake/embed_files.cmake)
  file(GLOB files CONFIGURE_DEPENDS ${CMAKE_SOURCE_DIR}/${folder}/*)
  add_custom_command(OUTPUT ${source} DEPENDS ${files} ${script} COMMENT "Embedding the files of ${folder}" VERBATIM
                     COMMAND ${CMAKE_COMMAND} -DDIRECTORY=${CMAKE_SOURCE_DIR}/${folder} -DOUTPUT=${source} -P ${script})
  set_property(GLOBAL APPEND PROPERTY MUIR_GENERATED ${source})
endfunction()

# muir_generate_version(folder): a source with the version and the commit.  It changes with each commit, so it has no batch.
function(muir_generate_version folder)
  set(source ${CMAKE_BINARY_DIR}/generated/${folder}/version.cc)
  add_custom_target(version_source BYPRODUCTS ${source} COMMENT "Checking the commit" VERBATIM
                    COMMAND ${CMAKE_COMMAND} -DOUTPUT=${source} -DVERSION=${PROJECT_VERSION} -DCOMMIT=${MUIR_COMMIT}
                            -P ${CMAKE_SOURCE_DIR}/cmake/write_version.cmake)
  set_source_files_properties(${source} PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON)
  set_property(GLOBAL APPEND PROPERTY MUIR_GENERATED ${source})
endfunction()

# muir_generate_api_table(folder): all_apis(), from the names of the files in the folder, which has one for each API.
function(muir_generate_api_table folder)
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
  set_property(GLOBAL APPEND PROPERTY MUIR_GENERATED ${table})
endfunction()
