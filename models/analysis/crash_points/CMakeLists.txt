slotlab_library(slotlab_crash_points COLD
  SOURCES
    end_states.cc
    quiescent_states.cc
    repair_simulator.cc
    crash_analysis.cc
    tools.cc
  LINKS slotlab_check)
