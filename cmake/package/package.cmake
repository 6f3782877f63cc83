# What `cmake --install` installs, and the Debian package that `./dev package` makes of it.
include(GNUInstallDirs)
set(package_dir ${CMAKE_CURRENT_LIST_DIR})

install(TARGETS muir RUNTIME COMPONENT program)
# bin/muir of the archive and the RPM, which `./dev release` makes.
add_executable(launcher EXCLUDE_FROM_ALL ${package_dir}/launcher.cc)
target_link_options(launcher PRIVATE -static -s -Wl,--gc-sections)
# Not in PATH: the scripts of Apache Kafka may be installed, too.
file(GLOB kafka_scripts CONFIGURE_DEPENDS ${package_dir}/kafka-scripts/kafka-*.sh)
install(PROGRAMS ${kafka_scripts} DESTINATION lib/muir/bin COMPONENT program)
install(FILES ${package_dir}/kafka-scripts/muir-program.sh DESTINATION lib/muir/bin COMPONENT program)
install(FILES README.md CHANGELOG.md LICENSE SECURITY.md CONTRIBUTING.md DESTINATION ${CMAKE_INSTALL_DOCDIR} COMPONENT documentation)
install(CODE "set(MUIR_PROGRAM \"$<TARGET_FILE:muir>\")
set(MUIR_EMULATOR \"${CMAKE_CROSSCOMPILING_EMULATOR}\")
set(MUIR_SCRATCH \"${CMAKE_BINARY_DIR}/help\")
set(MUIR_MANDIR \"${CMAKE_INSTALL_MANDIR}\")
set(MUIR_DATADIR \"${CMAKE_INSTALL_DATADIR}\")" COMPONENT documentation)
install(SCRIPT ${package_dir}/install_help.cmake COMPONENT documentation)
install(DIRECTORY docs DESTINATION ${CMAKE_INSTALL_DOCDIR} COMPONENT documentation FILES_MATCHING PATTERN "*.md" PATTERN "*.webp")
# The manual links to the formats and decisions, which are beside their code.
file(GLOB_RECURSE design_pages CONFIGURE_DEPENDS RELATIVE ${CMAKE_SOURCE_DIR}
     auth/*.md cmake/*.md server/*.md storage/*.md wire/*.md)
foreach(page IN LISTS design_pages)
  get_filename_component(page_folder ${page} DIRECTORY)
  install(FILES ${page} DESTINATION ${CMAKE_INSTALL_DOCDIR}/${page_folder} COMPONENT documentation)
endforeach()
install(DIRECTORY docs/operate/monitoring DESTINATION ${CMAKE_INSTALL_DATADIR}/muir COMPONENT documentation)
install(CODE "set(MUIR_BINDIR \"${CMAKE_INSTALL_BINDIR}\")
set(MUIR_SYSCONFDIR \"${CMAKE_INSTALL_SYSCONFDIR}\")
set(MUIR_LOCALSTATEDIR \"${CMAKE_INSTALL_LOCALSTATEDIR}\")" COMPONENT service)
install(SCRIPT ${package_dir}/install_service.cmake COMPONENT service)

set(CPACK_GENERATOR DEB)
set(CPACK_OUTPUT_FILE_PREFIX ${CMAKE_BINARY_DIR}/package)
set(CPACK_PROJECT_CONFIG_FILE ${package_dir}/package_version.cmake)
set(CPACK_PRE_BUILD_SCRIPTS ${package_dir}/move_settings.cmake)
set(CPACK_POST_BUILD_SCRIPTS ${package_dir}/write_sbom.cmake)
set(CPACK_MUIR_BUILD_DIR ${CMAKE_BINARY_DIR})
set(CPACK_PACKAGE_CONTACT "Muir developers")
set(CPACK_PACKAGE_DESCRIPTION_SUMMARY "Kafka broker and controller without a JVM")
set(CPACK_PACKAGE_DESCRIPTION "Muir speaks the protocol of Apache Kafka and keeps its configuration
files and data directories. It runs as the service muir.")
# By DESTDIR, so that the prefix of the files that are configured at installation is /usr.
set(CPACK_SET_DESTDIR ON)
set(CPACK_INSTALL_PREFIX /usr)
set(CPACK_STRIP_FILES ON)
set(CPACK_DEBIAN_FILE_NAME DEB-DEFAULT)
set(CPACK_DEBIAN_PACKAGE_SECTION net)
set(CPACK_DEBIAN_PACKAGE_DEPENDS "adduser, libcurl4, libsasl2-modules")
set(CPACK_DEBIAN_PACKAGE_RECOMMENDS "ca-certificates, libsasl2-modules-gssapi-mit")
set(CPACK_DEBIAN_PACKAGE_SUGGESTS sasl2-bin)  # saslauthd and saslpasswd2.  The plug-in of sasldb comes with libsasl2-2.
set(CPACK_DEBIAN_PACKAGE_SHLIBDEPS ON)
set(CPACK_DEBIAN_PACKAGE_CONTROL_STRICT_PERMISSION ON)
set(CPACK_DEBIAN_PACKAGE_CONTROL_EXTRA ${package_dir}/debian/preinst ${package_dir}/debian/postinst
    ${package_dir}/debian/prerm ${package_dir}/debian/postrm)
include(CPack)

if(MUIR_CLIENT_TESTS)
  add_test(NAME package/sbom COMMAND ${Python3_EXECUTABLE} -B ${package_dir}/sbom_test.py)
  set_tests_properties(package/sbom PROPERTIES TIMEOUT 60 LABELS first)
endif()
