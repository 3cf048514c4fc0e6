slotlab_library(slotlab_fuzz COLD
  SOURCES
    failure_signature.cc
    scenario_generator.cc
    seed_search.cc
    shrink.cc
    scenario_fuzzer.cc
  LINKS slotlab_crash_points)
