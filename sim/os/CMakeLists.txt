slotlab_library(slotlab_os COLD
  SOURCES
    clock.cc
    sleep_interceptor.cc
    temporary_directory.cc
  LINKS fmt::fmt Threads::Threads)
