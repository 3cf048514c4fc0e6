slotlab_library(slotlab_fuzz COLD
  SOURCES
    failure_signature.cc
    fuzz.cc
    scenario_fuzzer.cc
    scenario_generator.cc
    seed_loop.cc
    seed_search.cc
    shrink.cc
  LINKS slotlab_crash_points)
