slotlab_library(slotlab_backend COLD
  SOURCES
    actor_driver.cc
    call_table.cc
    cluster.cc
    reply_reader.cc
    server_inspection.cc
    live/connection.cc
    live/server_process.cc
    live/live_cluster.cc
    serve/actions.cc
    serve/binary_backend.cc
    serve/cluster_server.cc
    serve/control.cc
    serve/control_syntax.cc
    serve/fault_injection.cc
    serve/model_backend.cc
    serve/node_json.cc
    serve/operator_group.cc
    serve/ports.cc
    serve/reply_splitter.cc
    serve/program_runner.cc
    serve/session.cc
    serve/socket_frontend.cc
    simulated/node_snapshot.cc
    simulated/simulated_cluster.cc
    simulated/stability.cc
    process/faults.cc
    process/process_cluster.cc
    process/reference_run.cc
    process/server_binary.cc
    process/server_setup.cc
    process/startup.cc
    workload/event_loop.cc
    workload/routing_client.cc
    workload/workload.cc
  LINKS slotlab_os slotlab_process slotlab_scenario nlohmann_json::nlohmann_json)
find_package(OpenSSL REQUIRED)
target_link_libraries(slotlab_backend PRIVATE OpenSSL::SSL)
# Keep the OpenSSL headers and their macros in one translation unit.
set_source_files_properties(live/connection.cc PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON)
