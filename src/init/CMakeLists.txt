dohle_module(NAME init NO_EXCEPTIONS DEPS base runtime tls security LIBS fmt::fmt OpenSSL::Crypto)
dohle_optimize_for_size(*.cc)

# Bundles have the same unit as the Debian package, and the same ACLs as the Helm chart.
set(names install_script service_unit service_acls)
set(paths bundle/install debian/dohle.service helm/dohle/service-acls.json)
foreach(name path IN ZIP_LISTS names paths)
  file(READ ${PROJECT_SOURCE_DIR}/packaging/${path} ${name})
  set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${PROJECT_SOURCE_DIR}/packaging/${path})
endforeach()
configure_file(packaged_files.h.in generated/packaged_files.h @ONLY)
target_include_directories(dohle_init PRIVATE ${CMAKE_CURRENT_BINARY_DIR}/generated)
