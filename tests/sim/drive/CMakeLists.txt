slotlab_test(sim_drive_test
  SOURCES random_driver_test.cc replay_test.cc timed_faults_test.cc
    timed_test.cc event_identity_test.cc process_test.cc
  LINKS slotlab_sim LABELS sanitize)
slotlab_test(sim_drive_soundness_test SOURCES soundness_test.cc LINKS slotlab_sim LABELS sanitize)
