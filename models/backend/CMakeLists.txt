slotlab_library(slotlab_backend COLD
  SOURCES
    cluster.cc
    live/connection.cc
    live/server_process.cc
    live/tls.cc
    live/live_cluster.cc
    serve/actions.cc
    serve/cluster_server.cc
    serve/control.cc
    serve/control_syntax.cc
    serve/fault_injection.cc
    serve/node_json.cc
    serve/session.cc
    serve/socket_frontend.cc
    simulated/node_snapshot.cc
    simulated/simulated_cluster.cc
    simulated/stability.cc
  LINKS slotlab_os slotlab_scenario nlohmann_json::nlohmann_json)
# OpenSSL is optional, and the static build omits it. Without it, `--tls` reports an error.
if(NOT SLOTLAB_STATIC)
  find_package(OpenSSL QUIET)
endif()
if(OpenSSL_FOUND)
  target_compile_definitions(slotlab_backend PRIVATE SLOTLAB_TLS)
  target_link_libraries(slotlab_backend PRIVATE OpenSSL::SSL)
endif()
