# libdohle.a, which programs link: the client and all it stands on in one object file, of whose symbols only those of the public headers are left. So
# nothing of ours, of fmt or of a codec can clash with what a program has of it. include/dohle is its interface.
file(GLOB stand_ins CONFIGURE_DEPENDS ${PROJECT_SOURCE_DIR}/packaging/library/*.cc)
add_library(dohle_stand_ins OBJECT ${stand_ins})
target_include_directories(dohle_stand_ins PRIVATE ${PROJECT_SOURCE_DIR}/include)
target_compile_definitions(dohle_stand_ins PRIVATE DOHLE_LIBRARY_SOURCE)
target_link_libraries(dohle_stand_ins PRIVATE dohle_base)

# The sources of the library that have thread-local variables. A shared library must look these up at run time, or dlopen may find no room for them.
# That code is slower even in a program, so the node keeps its own objects, and these replace them in the library. Neither may be in a batch.
add_library(dohle_dynamic_tls OBJECT)
foreach(file base/buffer.cc runtime/executor.cc runtime/frame_pool.cc runtime/wake_batch.cc runtime/live/event_loop.cc runtime/live/live_io_thread.cc runtime/live/tail_window.cc)
  string(REGEX REPLACE "/.*" "" module ${file})
  set_source_files_properties(${PROJECT_SOURCE_DIR}/src/${file} TARGET_DIRECTORY dohle_${module} PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON)
  target_sources(dohle_dynamic_tls PRIVATE ${PROJECT_SOURCE_DIR}/src/${file})
  target_include_directories(dohle_dynamic_tls PRIVATE ${PROJECT_SOURCE_DIR}/src/${module})
endforeach()
target_link_libraries(dohle_dynamic_tls PRIVATE dohle_runtime)
set_target_properties(dohle_dynamic_tls PROPERTIES POSITION_INDEPENDENT_CODE ON)

set(parts)
foreach(module IN LISTS DOHLE_LIBRARY_MODULES)
  list(APPEND parts $<TARGET_FILE:dohle_${module}>)
endforeach()
# An archive becomes part of the library. A shared library is left to the program's link. PCRE2 is for the topic patterns of Streams.
set(shared_dependencies "")
foreach(library IN LISTS ZLIB_LIBRARIES ZSTD_LINK_LIBRARIES LZ4_LINK_LIBRARIES SNAPPY_LIBRARY PCRE2_LINK_LIBRARIES)
  cmake_path(REPLACE_EXTENSION library .a OUTPUT_VARIABLE archive)
  if(EXISTS ${archive})
    list(APPEND parts ${archive})
  elseif(library MATCHES "/lib([^/]+)\\.so$")
    string(APPEND shared_dependencies " AS_NEEDED(-l${CMAKE_MATCH_1})")
  endif()
endforeach()
configure_file(${PROJECT_SOURCE_DIR}/packaging/library/libdohle.ld.in ${CMAKE_BINARY_DIR}/libdohle.ld @ONLY)

set(DOHLE_LIBRARY ${CMAKE_BINARY_DIR}/libdohle.a)
set(archive ${CMAKE_BINARY_DIR}/libdohle_objects.a)
set(object ${CMAKE_BINARY_DIR}/dohle_library.o)
add_custom_command(
  OUTPUT ${DOHLE_LIBRARY} ${archive}
  COMMAND ${CMAKE_LINKER} -r --force-group-allocation -o ${object} $<TARGET_OBJECTS:dohle_stand_ins> $<TARGET_OBJECTS:dohle_dynamic_tls>
          $<FILTER:$<TARGET_OBJECTS:dohle_registry>,INCLUDE,/library/> --whole-archive $<TARGET_FILE:dohle_client> $<TARGET_FILE:dohle_structs>
          --no-whole-archive --start-group ${parts} --end-group
  COMMAND ${CMAKE_OBJCOPY} --wildcard "--keep-global-symbol=_ZN*5dohle2v1*" "--keep-global-symbol=_ZT?N5dohle2v1*"
          "--localize-symbol=_ZN*5dohle2v16detail*" "--localize-symbol=_ZT?N5dohle2v16detail*"
          "--localize-symbol=_ZT?N5dohle2v17structs*" "--localize-symbol=_ZN*5dohle2v17structs9AvroError*" ${object}
  COMMAND ${CMAKE_COMMAND} -E rm -f ${archive}
  COMMAND ${CMAKE_AR} rcs ${archive} ${object}
  COMMAND ${CMAKE_COMMAND} -E copy ${CMAKE_BINARY_DIR}/libdohle.ld ${DOHLE_LIBRARY}
  DEPENDS ${CMAKE_BINARY_DIR}/libdohle.ld dohle_stand_ins $<TARGET_OBJECTS:dohle_stand_ins> dohle_dynamic_tls $<TARGET_OBJECTS:dohle_dynamic_tls> ${parts}
  COMMENT "Linking libdohle.a" COMMAND_EXPAND_LISTS VERBATIM)
add_custom_target(dohle_library ALL DEPENDS ${DOHLE_LIBRARY})

include(CMakePackageConfigHelpers)
write_basic_package_version_file(${CMAKE_BINARY_DIR}/dohleConfigVersion.cmake COMPATIBILITY SameMajorVersion)
configure_file(${PROJECT_SOURCE_DIR}/packaging/library/dohle.pc.in ${CMAKE_BINARY_DIR}/dohle.pc @ONLY)
install(FILES ${DOHLE_LIBRARY} ${archive} DESTINATION lib COMPONENT library)
install(DIRECTORY ${PROJECT_SOURCE_DIR}/include/dohle DESTINATION include COMPONENT library)
install(FILES ${PROJECT_SOURCE_DIR}/packaging/library/dohleConfig.cmake ${CMAKE_BINARY_DIR}/dohleConfigVersion.cmake DESTINATION lib/cmake/dohle
        COMPONENT library)
install(FILES ${CMAKE_BINARY_DIR}/dohle.pc DESTINATION lib/pkgconfig COMPONENT library)
install(DIRECTORY ${PROJECT_SOURCE_DIR}/examples DESTINATION share/doc/dohle COMPONENT library)

include(StreamsLibrary)
