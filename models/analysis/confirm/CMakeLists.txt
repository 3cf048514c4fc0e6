slotlab_library(slotlab_confirm COLD
  SOURCES
    bus_packet.cc
    bus_proxy.cc
    client_proxy.cc
    comparison.cc
    confirmation.cc
    data_proxy.cc
    data_proxy_jobs.cc
    model_run.cc
    replay.cc
    server_group.cc
    timer_driver.cc
    clock_plan.cc
  LINKS slotlab_backend slotlab_check)
find_package(OpenSSL REQUIRED)
target_link_libraries(slotlab_confirm PRIVATE OpenSSL::Crypto)
