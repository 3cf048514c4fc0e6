# Tests of the installed files. ./dev nightly release runs download_test.py.
slotlab_pytest(install_test SPLIT
  ARGS --build-dir=${PROJECT_BINARY_DIR} -k "not debian_package and not subproject")
slotlab_pytest(subproject_test FILE install_test.py LABELS huge ARGS -k subproject)
slotlab_pytest(callers_sample_test FILE install_test.py LABELS huge
  ARGS --build-dir=${PROJECT_BINARY_DIR} -k callers_agree --scenarios=50)
find_program(DPKG_DEB dpkg-deb)
if(DPKG_DEB)
  slotlab_pytest(deb_test FILE install_test.py LABELS long debian
    ARGS --build-dir=${PROJECT_BINARY_DIR} -k debian_package)
endif()
