# The front end is built from a copy of web/ in the build directory, so that the checkout stays clean.
find_program(NPM_PROGRAM npm REQUIRED)
find_program(NODE_PROGRAM node REQUIRED)
set(web ${PROJECT_SOURCE_DIR}/web)
set(work ${CMAKE_CURRENT_BINARY_DIR}/web)
file(MAKE_DIRECTORY ${work})
file(GLOB_RECURSE web_sources CONFIGURE_DEPENDS ${web}/src/*)
add_custom_command(
  OUTPUT ${work}/installed
  COMMAND ${CMAKE_COMMAND} -E copy ${web}/package.json ${web}/package-lock.json .
  COMMAND ${NPM_PROGRAM} ci --omit=dev --ignore-scripts --no-audit --no-fund --loglevel=error
  COMMAND ${CMAKE_COMMAND} -E touch installed
  DEPENDS ${web}/package-lock.json
  WORKING_DIRECTORY ${work} COMMENT "Installing the console's npm packages" VERBATIM)
add_custom_command(
  OUTPUT ${work}/web_assets.cc
  COMMAND ${CMAKE_COMMAND} -E rm -rf src
  COMMAND ${CMAKE_COMMAND} -E copy_directory ${web}/src src
  COMMAND ${CMAKE_COMMAND} -E copy ${web}/build.mjs ${web}/openapi.yaml ${web}/tsconfig.json .
  COMMAND ${NODE_PROGRAM} build.mjs web_assets.cc
  DEPENDS ${work}/installed ${web}/build.mjs ${web}/openapi.yaml ${web}/tsconfig.json ${web_sources}
  WORKING_DIRECTORY ${work} COMMENT "Building the console's front end" VERBATIM)

find_library(CSV_LIBRARY NAMES libcsv.a csv REQUIRED)
dohle_module(NAME console NO_EXCEPTIONS DEPS base runtime http records protocol placement security client rebalance mirror apply formats serde registry LIBS fmt::fmt PkgConfig::RE2 absl::time dohle_snappy ${CSV_LIBRARY}
             SOURCES ${work}/web_assets.cc)
if(DOHLE_TESTS)
  target_link_libraries(console_fuzzing INTERFACE dohle_client_testing)
endif()
dohle_optimize_for_size(*.cc api/*.cc core/*.cc monitor/*.cc reassignment/*.cc terminal/status.cc
                        records/cursor.cc records/internal_topics.cc records/schema_source.cc records/topic_sample.cc)
