# dohle_link_cxx_runtime(<program>)
#
# If the C++ runtime comes from a separately installed GCC, the system's is too old, so the program contains it. A shared C++ library would load
# a second runtime. The program therefore also contains fmt and spdlog, of which Debian has no archives.
function(dohle_link_cxx_runtime program)
  execute_process(COMMAND ${CMAKE_CXX_COMPILER} -print-file-name=libstdc++.a OUTPUT_VARIABLE runtime OUTPUT_STRIP_TRAILING_WHITESPACE)
  file(REAL_PATH ${runtime} runtime)
  if(DOHLE_SANITIZE OR NOT EXISTS ${runtime} OR runtime MATCHES "^/usr/lib" OR NOT PROTOBUF_LIBRARY MATCHES "\\.a$")
    return()
  endif()
  add_library(${program}_contained OBJECT ${PROJECT_SOURCE_DIR}/packaging/library/format.cc ${PROJECT_SOURCE_DIR}/packaging/spdlog.cc)
  target_link_libraries(${program}_contained PRIVATE spdlog::spdlog)
  target_compile_options(${program}_contained PRIVATE -Os -ffunction-sections -fvisibility=hidden)
  target_link_libraries(${program} PRIVATE ${program}_contained)
  target_link_options(${program} PRIVATE -static-libstdc++ -static-libgcc -Wl,--as-needed)
endfunction()
