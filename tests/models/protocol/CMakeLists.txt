# Tests of the protocol types and message formatting.
slotlab_test(protocol_test
  SOURCES
    dialect_test.cc
    text_test.cc
    slots_test.cc
  LINKS slotlab_protocol
  LABELS sanitize)
