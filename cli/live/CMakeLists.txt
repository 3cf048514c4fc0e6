# Where the virtual cluster meets real programs. A library of its own under the program.
slotlab_library(slotlab_live BESIDE_THE_SEARCH
  SOURCES
    cluster.cc
    conform/conform.cc
    conform/json.cc
    conform/names.cc
    conform/random_script.cc
    conform/real_target.cc
    conform/real_view.cc
    conform/report.cc
    conform/runner.cc
    conform/transcript.cc
    conform/virtual_target.cc
    conform/virtual_view.cc
    connection.cc
    real_time.cc
    resp.cc
    serve/control.cc
    serve/front.cc
    serve/node_json.cc
    serve/served.cc
    serve/session.cc
    server.cc
    sleeps.cc
    stable.cc
    temporary_folder.cc
    tls.cc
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
