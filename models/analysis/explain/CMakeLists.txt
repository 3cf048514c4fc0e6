slotlab_library(slotlab_explain COLD
  SOURCES
    cause.cc
    event_summary.cc
    explanation.cc
    reordering.cc
  LINKS slotlab_check)
