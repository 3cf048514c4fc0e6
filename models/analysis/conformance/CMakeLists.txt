slotlab_library(slotlab_conformance COLD
  SOURCES
    conform.cc
    json.cc
    migration_steps.cc
    name_map.cc
    runner.cc
    transcript.cc
    view_json.cc
  LINKS slotlab_backend)

# The comparison with server binaries, by directed replay.
slotlab_library(slotlab_server_conformance COLD
  SOURCES
    probe_table.cc
    probes.cc
    walk_generator.cc
    walks.cc
  LINKS slotlab_confirm slotlab_fuzz)
