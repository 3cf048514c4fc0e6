slotlab_test(conform_units_test
  SOURCES
    compare_test.cc
    name_map_test.cc
    transcript_test.cc
  LINKS slotlab_conformance
  LABELS sanitize)
slotlab_test(conform_transcripts_test
  SOURCES transcripts_test.cc
  LINKS slotlab_conformance)
# Starts live servers, which can falsely suspect each other on a busy machine. Run with ./dev live.
slotlab_test(conform_live_test
  SOURCES live_test.cc
  LINKS slotlab_conformance
  LABELS "slow;live")
