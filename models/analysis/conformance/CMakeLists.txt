slotlab_library(slotlab_conformance COLD
  SOURCES
    conform.cc
    json.cc
    live_target.cc
    live_view.cc
    name_map.cc
    random_script.cc
    report.cc
    runner.cc
    simulated_target.cc
    simulated_view.cc
    transcript.cc
  LINKS slotlab_backend)
