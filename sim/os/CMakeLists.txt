slotlab_library(slotlab_os COLD
  SOURCES
    child_process.cc
    clock.cc
    descriptors.cc
    pinned_workers.cc
    sleep_interceptor.cc
    temporary_directory.cc
  LINKS slotlab_sim fmt::fmt Threads::Threads)
