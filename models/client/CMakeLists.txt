# The cluster client model. It depends on protocol/ and must not depend on node/.
slotlab_library(slotlab_client
  SOURCES
    split.cc
    read_mapping.cc
    history.cc
    program.cc
    client.cc
    replies.cc
  LINKS slotlab_protocol slotlab_sim fmt::fmt)
