# The generator says at configure time what it will write, and writes it at build time when a schema has changed.
find_package(Python3 REQUIRED COMPONENTS Interpreter)
set(generated ${CMAKE_CURRENT_BINARY_DIR}/generated)
set(generate ${Python3_EXECUTABLE} ${CMAKE_SOURCE_DIR}/tools/gen/generate.py
             --schemas ${CMAKE_CURRENT_SOURCE_DIR}/schemas --out ${generated})
file(GLOB generator CONFIGURE_DEPENDS ${CMAKE_SOURCE_DIR}/tools/gen/*.py)
file(GLOB_RECURSE schemas CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/schemas/*.txt)
set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${generator})
execute_process(COMMAND ${generate} --list OUTPUT_VARIABLE outputs COMMAND_ERROR_IS_FATAL ANY)
string(REGEX REPLACE "\n" ";" outputs "${outputs}")
list(REMOVE_ITEM outputs "")
add_custom_command(OUTPUT ${outputs} COMMAND ${generate} DEPENDS ${generator} ${schemas}
                   COMMENT "Generating the protocol's messages" VERBATIM)
if(DOHLE_EDITOR AND NOT EXISTS ${generated}/include)
  execute_process(COMMAND ${generate} COMMAND_ERROR_IS_FATAL ANY)
endif()
# Messages by name are for tests alone.
set(codecs ${outputs})
list(FILTER codecs INCLUDE REGEX "/codecs/")
list(FILTER outputs EXCLUDE REGEX "/codecs/")

# The batches of tools/gen/message_batches.py include the source of each message.
set(compiled ${outputs})
list(FILTER compiled EXCLUDE REGEX "/generated/messages/")

dohle_module(NAME protocol NO_EXCEPTIONS DEPS base runtime SOURCES ${compiled})
target_include_directories(dohle_protocol PUBLIC ${generated}/include)
set_source_files_properties(${generated}/rare_apis.cc PROPERTIES COMPILE_OPTIONS "${DOHLE_SIZE_OPTIONS}")

if(DOHLE_TESTS)
  target_sources(dohle_protocol_testing PRIVATE ${codecs})
  set_source_files_properties(${codecs} PROPERTIES COMPILE_OPTIONS "${DOHLE_SIZE_OPTIONS}")
  target_link_libraries(protocol_fuzzing INTERFACE dohle_protocol_testing)
  foreach(target protocol_test protocol_bench)
    target_link_libraries(${target} PRIVATE dohle_base_testing)
  endforeach()
endif()
# All that clang-tidy needs of a build.
add_custom_target(dohle_generated DEPENDS ${outputs})
