# Where the virtual cluster meets real programs. A library of its own under the program.
slotlab_library(slotlab_live BESIDE_THE_SEARCH
  SOURCES
    simulated/simulated_cluster.cc
    ../analysis/conformance/conform.cc
    ../analysis/conformance/json.cc
    ../analysis/conformance/names.cc
    ../analysis/conformance/random_script.cc
    ../analysis/conformance/real_target.cc
    ../analysis/conformance/real_view.cc
    ../analysis/conformance/report.cc
    ../analysis/conformance/runner.cc
    ../analysis/conformance/transcript.cc
    ../analysis/conformance/virtual_target.cc
    ../analysis/conformance/virtual_view.cc
    live/connection.cc
    ../../sim/os/clock.cc
    ../protocol/resp.cc
    serve/control.cc
    serve/socket_frontend.cc
    serve/node_json.cc
    serve/cluster_server.cc
    serve/session.cc
    live/server_process.cc
    ../../sim/os/sleep_interceptor.cc
    simulated/stability.cc
    ../../sim/os/temporary_directory.cc
    live/tls.cc
  LINKS slotlab_scenario slotlab_node slotlab_operator slotlab_protocol slotlab_sim
        Boost::headers nlohmann_json::nlohmann_json fmt::fmt Threads::Threads)
# Without OpenSSL `--tls` says that it is not there. The program that needs no library does without.
if(NOT SLOTLAB_STATIC)
  find_package(OpenSSL QUIET)
endif()
if(OpenSSL_FOUND)
  target_compile_definitions(slotlab_live PRIVATE SLOTLAB_TLS)
  target_link_libraries(slotlab_live PRIVATE OpenSSL::SSL)
endif()
