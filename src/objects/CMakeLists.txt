# The archive if there is one, so that the packages and the image need no further library.
find_library(PUGIXML_LIBRARY NAMES libpugixml.a pugixml REQUIRED)
dohle_module(NAME objects DEPS base runtime http security LIBS fmt::fmt absl::time OpenSSL::Crypto ${PUGIXML_LIBRARY})
dohle_optimize_for_size(azure/*.cc gcs/*.cc rest/*.cc s3/*.cc directory_store.cc object_directory.cc store_rules.cc)
if(TARGET dohle_objects_testing)
  target_include_directories(dohle_objects_testing PRIVATE ${CMAKE_CURRENT_SOURCE_DIR})
  target_include_directories(objects_test PRIVATE ${PROJECT_SOURCE_DIR}/src/security/testing)
endif()
