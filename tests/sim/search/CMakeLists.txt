# Tests of the search's data structures, of searches with known results, and of the textbook models.
slotlab_test(sim_search_test
  SOURCES
    explorer_test.cc
    graph_space.cc
    interrupted_test.cc
    packed_states_test.cc
    peterson_test.cc
    random_graphs_test.cc
    distributed_search_test.cc
    textbook_test.cc
    two_phase_commit_test.cc
  LINKS slotlab_textbook
  LABELS sanitize)
slotlab_test(sim_search_slow_test
  SOURCES two_phase_commit_slow_test.cc
  LINKS slotlab_textbook
  LABELS slow)
