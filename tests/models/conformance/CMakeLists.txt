slotlab_test(conform_units_test
  SOURCES
    compare_test.cc
    names_test.cc
    resp_test.cc
    transcript_test.cc
    virtual_cluster_test.cc
  LINKS slotlab_live
  LABELS sanitize)
slotlab_test(conform_transcripts_test
  SOURCES transcripts_test.cc
  LINKS slotlab_live)
# Starts real servers, which a busy machine can make suspect each other without cause: ./dev live.
slotlab_test(conform_live_test
  SOURCES live_test.cc
  LINKS slotlab_live
  LABELS "slow;live")
