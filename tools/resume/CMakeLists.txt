# slotlab-resume is one file: a zip application (PEP 441) of the modules in this directory.
file(GLOB modules CONFIGURE_DEPENDS *.py)
set(program ${PROJECT_BINARY_DIR}/slotlab-resume)
add_custom_command(OUTPUT ${program}
  COMMAND ${CMAKE_COMMAND} -DVERSION=${PROJECT_VERSION} -DOUTPUT=${program}
          -P ${CMAKE_CURRENT_SOURCE_DIR}/make_program.cmake
  DEPENDS make_program.cmake launcher.sh ${modules} ${PROJECT_SOURCE_DIR}/CMakeLists.txt
  VERBATIM)
add_custom_target(slotlab_resume DEPENDS ${program})
