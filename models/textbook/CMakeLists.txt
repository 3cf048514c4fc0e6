# Reference models for testing the checker. They do not depend on the Redis model.
slotlab_library(slotlab_textbook
  SOURCES
    migrate_core.cc
    peterson.cc
    textbook.cc
    two_phase_commit.cc
  LINKS slotlab_sim)
