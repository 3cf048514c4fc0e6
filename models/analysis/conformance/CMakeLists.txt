slotlab_library(slotlab_conformance COLD
  SOURCES
    conform.cc
    json.cc
    migration_steps.cc
    name_map.cc
    random_script.cc
    runner.cc
    transcript.cc
    view_json.cc
  LINKS slotlab_backend)
