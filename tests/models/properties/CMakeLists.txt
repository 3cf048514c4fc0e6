slotlab_test(properties_test
  SOURCES properties_test.cc
  LINKS slotlab_properties)
