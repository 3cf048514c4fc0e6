# Writes the zip application OUTPUT of this VERSION. Unlike the module zipapp, this needs no Python.
cmake_policy(VERSION 3.25)
set(staging ${CMAKE_CURRENT_BINARY_DIR}/staging)
file(REMOVE_RECURSE ${staging})
file(GLOB modules RELATIVE ${CMAKE_CURRENT_LIST_DIR} ${CMAKE_CURRENT_LIST_DIR}/*.py)
foreach(module IN LISTS modules)
  file(COPY ${CMAKE_CURRENT_LIST_DIR}/${module} DESTINATION ${staging}/slotlab_resume)
endforeach()
list(TRANSFORM modules PREPEND slotlab_resume/)
file(WRITE ${staging}/__main__.py
  "import sys\n\nfrom slotlab_resume.main import main\n\nsys.exit(main(\"${VERSION}\"))\n")
execute_process(
  COMMAND ${CMAKE_COMMAND} -E tar cf modules.zip --format=zip "--mtime=2000-01-01 UTC"
          __main__.py ${modules}
  WORKING_DIRECTORY ${staging} COMMAND_ERROR_IS_FATAL ANY)
execute_process(COMMAND ${CMAKE_COMMAND} -E cat ${CMAKE_CURRENT_LIST_DIR}/launcher.sh modules.zip
  OUTPUT_FILE ${staging}/program WORKING_DIRECTORY ${staging} COMMAND_ERROR_IS_FATAL ANY)
file(CHMOD ${staging}/program PERMISSIONS
  OWNER_READ OWNER_WRITE OWNER_EXECUTE GROUP_READ GROUP_EXECUTE WORLD_READ WORLD_EXECUTE)
file(RENAME ${staging}/program ${OUTPUT})
