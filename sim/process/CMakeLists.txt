# The simulation of unmodified programs.
slotlab_library(slotlab_sim_process slotlab_sim)
slotlab_unit(slotlab_sim_process kernel HOT kernel.cc network.cc scheduler.cc simulation.cc)

if(NOT SLOTLAB_SIMULATES_PROCESSES)
  target_sources(slotlab_sim_process_kernel PRIVATE guest_pool_unsupported.cc)
  return()
endif()

# The preload library runs inside other programs, so it must not inherit this build's sanitizers or
# static linking. With -nostdlib its few libc symbols are unversioned and resolve in any glibc.
file(GLOB guest_sources CONFIGURE_DEPENDS RELATIVE ${CMAKE_CURRENT_SOURCE_DIR} guest/*.cc kernel.cc)
set(guest_library ${CMAKE_CURRENT_BINARY_DIR}/guest.so)
add_custom_command(OUTPUT ${guest_library}
  COMMAND ${CMAKE_CXX_COMPILER} -std=c++20 -O2 -Wall -Wextra -Wconversion -Wshadow
          $<$<BOOL:${SLOTLAB_WERROR}>:-Werror> -I../.. -U_FORTIFY_SOURCE -U_GLIBCXX_ASSERTIONS
          -fPIC -fvisibility=hidden -fno-exceptions -fno-rtti -fno-stack-protector
          -fcf-protection=none -fasynchronous-unwind-tables
          -shared -nostdlib -Wl,-z,initfirst,-z,noseparate-code -o ${guest_library} ${guest_sources}
  DEPENDS ${guest_sources} control_block.h kernel.h guest/guest.h guest/system_call.h
          ../random/random.h
  WORKING_DIRECTORY ${CMAKE_CURRENT_SOURCE_DIR}
  COMMAND_EXPAND_LISTS VERBATIM)

set(embedded ${CMAKE_CURRENT_BINARY_DIR}/embedded.cc)
add_custom_command(OUTPUT ${embedded}
  COMMAND ${CMAKE_COMMAND} -DLIBRARY=${guest_library} -DCOMPILER=${CMAKE_CXX_COMPILER}
          -DOUTPUT=${embedded} -P ${CMAKE_CURRENT_SOURCE_DIR}/embed.cmake
  DEPENDS ${guest_library} embed.cmake VERBATIM)
slotlab_sources(slotlab_sim_process_kernel guest_pool.cc launch.cc SEPARATE ${embedded})
