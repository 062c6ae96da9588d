# Replaces CompilerSettings.cmake for FetchContent and Conan. It adds to the caller's flags only what the libraries cannot do without.
if(NOT CMAKE_BUILD_TYPE)
  set(CMAKE_BUILD_TYPE Release CACHE STRING "" FORCE)
endif()
# Library.cmake hides symbols with objcopy, which can change neither LTO objects nor GCC's unique symbols.
set(CMAKE_INTERPROCEDURAL_OPTIMIZATION OFF)
add_compile_options(-pthread -fsigned-char -fexceptions -frtti -fno-lto -w $<$<CXX_COMPILER_ID:GNU>:-fno-gnu-unique>)
# GCC transfers control between coroutines without growing the stack only as a sibling call.
add_compile_options($<$<CXX_COMPILER_ID:GNU>:-foptimize-sibling-calls>)
if(CMAKE_SYSTEM_PROCESSOR MATCHES "x86_64|AMD64")
  add_compile_options(-msse4.2)
endif()

# Sources that only servers use. Some need Protobuf, RE2 or spdlog.
string(JOIN "|" DOHLE_SERVER_SOURCES "/src/base/log\\.cc$" "/src/serde/json_decoder\\.cc$" "/src/formats/(dispatch|json_schema|parquet|protobuf)/"
       "/src/client/audit/"
       "/src/registry/(catalog|metadata|monitoring|purge|queries|registration|registry_config|rest|schema_check|schema_lookup)\\.cc$"
       "/src/registry/(server|service|settings_of_scope|subject_access|subject_requests|tag_json|topic_log|topic_records)\\.cc$")
