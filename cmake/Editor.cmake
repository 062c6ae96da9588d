# Compile commands for clangd, which needs one for each source instead of each batch. They come from targets that are never built.

# Replaces the compile commands of `target`. Must be called before its sources are replaced with batches.
function(dohle_add_editor_target target)
  get_target_property(sources ${target} SOURCES)
  get_target_property(folder ${target} SOURCE_DIR)
  add_library(${target}_editor OBJECT EXCLUDE_FROM_ALL)
  foreach(source IN LISTS sources)
    cmake_path(ABSOLUTE_PATH source BASE_DIRECTORY ${folder})
    target_sources(${target}_editor PRIVATE ${source})
    foreach(property COMPILE_DEFINITIONS COMPILE_OPTIONS)
      get_property(value SOURCE ${source} TARGET_DIRECTORY ${target} PROPERTY ${property})
      set_property(SOURCE ${source} PROPERTY ${property} ${value})
    endforeach()
  endforeach()
  foreach(property INCLUDE_DIRECTORIES COMPILE_DEFINITIONS COMPILE_OPTIONS)
    set_property(TARGET ${target}_editor PROPERTY ${property} $<TARGET_PROPERTY:${target},${property}>)
  endforeach()
  set_property(TARGET ${target} PROPERTY EXPORT_COMPILE_COMMANDS OFF)
endfunction()

get_property(batched_targets GLOBAL PROPERTY DOHLE_BATCHED)
foreach(target IN LISTS batched_targets)
  dohle_add_editor_target(${target})
endforeach()

# The tests compile these against the installed library.
file(GLOB_RECURSE applications examples/*.cc tests/compat/*.cc)
add_library(applications_editor OBJECT EXCLUDE_FROM_ALL ${applications})
target_include_directories(applications_editor PRIVATE include examples/streams)
