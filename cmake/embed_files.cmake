# cmake -DDIRECTORY=... -DOUTPUT=... -P embed_files.cmake: writes web_files() of server/admin/console/web_files.h.
file(GLOB names RELATIVE ${DIRECTORY} ${DIRECTORY}/*.html ${DIRECTORY}/*.css ${DIRECTORY}/*.js ${DIRECTORY}/*.svg
     ${DIRECTORY}/*.json)
set(rows "")
foreach(name ${names})
  file(READ ${DIRECTORY}/${name} digits HEX)
  string(REGEX REPLACE "(..)" "\\\\x\\1" escaped "${digits}")
  string(APPEND rows "      {\"${name}\", \"${escaped}\"},\n")
endforeach()
file(WRITE ${OUTPUT} "#include \"server/admin/console/web_files.h\"

namespace muir::server {

std::span<const WebFile> web_files() {
  static constexpr WebFile kFiles[] = {
${rows}  };
  return kFiles;
}

}  // namespace muir::server
")
