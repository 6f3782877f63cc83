# Runs before the Debian package is packed.  It has the settings only as a sample, which postinst copies, because dpkg
# deletes the files of a package even if another installation uses them.
file(RENAME ${CPACK_TEMPORARY_DIRECTORY}/etc/muir/server.properties ${CPACK_TEMPORARY_DIRECTORY}/usr/share/muir/server.properties)
