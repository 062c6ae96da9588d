dohle_module(NAME registry DEPS base runtime http records protocol security client formats serde LIBS fmt::fmt)
# library/ is the part of the client library that knows registries, as client/library is the rest of it.
target_include_directories(dohle_registry PRIVATE ${PROJECT_SOURCE_DIR}/include)
set_source_files_properties(library/schema_registry.cc PROPERTIES COMPILE_DEFINITIONS DOHLE_LIBRARY_SOURCE)
set_source_files_properties(library/json_forms.cc PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON)
# service_test has several registries on a cluster in memory.
if(DOHLE_TESTS)
  target_link_libraries(registry_test PRIVATE dohle_client_testing)
endif()
# The client library takes these without the server. A definition of their own gives them their own batch.
set_source_files_properties(registry_client.cc registry_connection.cc registry_response.cc schema_cache.cc subject.cc
                            PROPERTIES COMPILE_DEFINITIONS DOHLE_REGISTRY_CLIENT)
dohle_optimize_for_size(*.cc)
