# Installs the programs, the documents, shell completions, the scenarios and the CMake package
# `slotlab`. CPack builds a .deb from these rules. A static build omits the CMake package, so that
# its .deb has no dependencies.
include(GNUInstallDirs)
include(CMakePackageConfigHelpers)

install(TARGETS slotlab RUNTIME DESTINATION ${CMAKE_INSTALL_BINDIR})
install(PROGRAMS ${PROJECT_BINARY_DIR}/slotlab-resume DESTINATION ${CMAKE_INSTALL_BINDIR})
install(DIRECTORY scenarios DESTINATION ${CMAKE_INSTALL_DATADIR}/slotlab USE_SOURCE_PERMISSIONS)
install(FILES docs/reference/scenario.schema.json DESTINATION ${CMAKE_INSTALL_DATADIR}/slotlab)
configure_file(tools/cli/man/slotlab.1.in slotlab.1 @ONLY)
install(FILES ${PROJECT_BINARY_DIR}/slotlab.1 DESTINATION ${CMAKE_INSTALL_MANDIR}/man1)
install(FILES tools/cli/completion/slotlab.bash RENAME slotlab
        DESTINATION ${CMAKE_INSTALL_DATADIR}/bash-completion/completions)
install(FILES tools/cli/completion/_slotlab
        DESTINATION ${CMAKE_INSTALL_DATADIR}/zsh/site-functions)
install(FILES tools/cli/completion/slotlab.fish
        DESTINATION ${CMAKE_INSTALL_DATADIR}/fish/vendor_completions.d)
install(CODE "include([[${CMAKE_CURRENT_LIST_DIR}/install_linked.cmake]])
  slotlab_install_linked([[${CMAKE_INSTALL_DOCDIR}]] README.md tests/data/nodes)")

set(CPACK_GENERATOR DEB)
set(CPACK_PACKAGE_NAME slotlab)
set(CPACK_PACKAGE_CONTACT "The Slotlab authors")
set(CPACK_PACKAGE_DESCRIPTION_SUMMARY "${PROJECT_DESCRIPTION}")
set(CPACK_PACKAGING_INSTALL_PREFIX /usr)
set(CPACK_DEBIAN_FILE_NAME DEB-DEFAULT)
set(CPACK_DEBIAN_PACKAGE_SHLIBDEPS ON)
set(CPACK_DEBIAN_PACKAGE_SECTION devel)
set(CPACK_DEBIAN_PACKAGE_RECOMMENDS "python3, python3-redis")  # for slotlab-resume
set(CPACK_STRIP_FILES ON)
if(SLOTLAB_STATIC)
  install(FILES ${SLOTLAB_TERMS} DESTINATION ${CMAKE_INSTALL_DOCDIR})
  set(CPACK_DEBIAN_PACKAGE_SHLIBDEPS OFF)
  include(CPack)
  return()
endif()
include(CPack)

set(SLOTLAB_INCLUDES ${CMAKE_INSTALL_INCLUDEDIR}/slotlab)
install(FILES tools/api/slotlab.h DESTINATION ${SLOTLAB_INCLUDES})
# The entry points of the engine; see docs/reference/api.md.
install(CODE "slotlab_install_linked([[${SLOTLAB_INCLUDES}]] sim/explorer.h sim/drive/timed.h
  sim/search/model_space.h sim/statespace/system_space.h)")
target_compile_features(slotlab_sim INTERFACE cxx_std_20)
install(TARGETS slotlab_sim slotlab_sim_process slotlab_models slotlab_cluster slotlab_check
                slotlab_servers_process slotlab_api
        EXPORT slotlab
        ARCHIVE DESTINATION ${CMAKE_INSTALL_LIBDIR} INCLUDES DESTINATION ${SLOTLAB_INCLUDES})
set(SLOTLAB_PACKAGE ${CMAKE_INSTALL_LIBDIR}/cmake/slotlab)
install(EXPORT slotlab NAMESPACE slotlab:: FILE slotlab-targets.cmake
        DESTINATION ${SLOTLAB_PACKAGE})
write_basic_package_version_file(${PROJECT_BINARY_DIR}/slotlab-config-version.cmake
  COMPATIBILITY SameMinorVersion)
install(FILES cmake/slotlab-config.cmake ${PROJECT_BINARY_DIR}/slotlab-config-version.cmake
        DESTINATION ${SLOTLAB_PACKAGE})
