# find_package(dohle) gives the target dohle::dohle.
include(CMakeFindDependencyMacro)
find_dependency(Threads)
get_filename_component(dohle_prefix "${CMAKE_CURRENT_LIST_DIR}/../../.." ABSOLUTE)
if(NOT TARGET dohle::dohle)
  add_library(dohle::dohle STATIC IMPORTED)
  set_target_properties(dohle::dohle PROPERTIES
    IMPORTED_LOCATION "${dohle_prefix}/lib/libdohle.a"
    INTERFACE_INCLUDE_DIRECTORIES "${dohle_prefix}/include"
    INTERFACE_LINK_LIBRARIES "ssl;crypto;isal;Threads::Threads"
    INTERFACE_COMPILE_FEATURES cxx_std_20)
endif()

# COMPONENTS streams gives dohle::streams, which includes dohle::dohle.
if("streams" IN_LIST dohle_FIND_COMPONENTS AND NOT TARGET dohle::streams)
  find_library(DOHLE_ROCKSDB rocksdb)
  if(DOHLE_ROCKSDB AND EXISTS "${dohle_prefix}/lib/libdohle_streams.a")
    add_library(dohle::streams STATIC IMPORTED)
    set_target_properties(dohle::streams PROPERTIES
      IMPORTED_LOCATION "${dohle_prefix}/lib/libdohle_streams.a"
      INTERFACE_LINK_OPTIONS "LINKER:--exclude-libs=libdohle_streams.a"
      INTERFACE_LINK_LIBRARIES "dohle::dohle;${DOHLE_ROCKSDB}")
  endif()
endif()
foreach(dohle_component IN LISTS dohle_FIND_COMPONENTS)
  if(TARGET dohle::${dohle_component})
    set(dohle_${dohle_component}_FOUND TRUE)
  elseif(dohle_FIND_REQUIRED_${dohle_component})
    set(dohle_FOUND FALSE)
    set(dohle_NOT_FOUND_MESSAGE "Component ${dohle_component} is not available. The component streams needs libdohle-streams-dev and librocksdb-dev.")
  endif()
endforeach()
