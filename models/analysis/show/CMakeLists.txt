slotlab_library(
    slotlab_show COLD SOURCES extra_faults.cc run_selection.cc state_graph.cc LINKS slotlab_explain)
