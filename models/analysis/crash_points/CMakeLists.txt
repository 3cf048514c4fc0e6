slotlab_library(slotlab_crash_points COLD
  SOURCES
    crash_analysis.cc
    order_analysis.cc
    quiescent_states.cc
    repair_simulator.cc
    tools.cc
  LINKS slotlab_check)
