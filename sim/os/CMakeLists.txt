slotlab_library(slotlab_os COLD
  SOURCES
    append_file.cc
    child_process.cc
    clock.cc
    descriptors.cc
    pinned_workers.cc
    sleep_interceptor.cc
    temporary_directory.cc
  LINKS slotlab_sim fmt::fmt Threads::Threads)
