dohle_module(NAME base LIBS fmt::fmt ${DOHLE_LOG_LIBRARY} PkgConfig::ISAL PkgConfig::PCRE2 dohle_boost)
find_path(UTFCPP_HEADERS utf8/unchecked.h PATH_SUFFIXES utf8cpp REQUIRED)
target_include_directories(dohle_base SYSTEM PRIVATE ${UTFCPP_HEADERS})
# The client library has a log of its own in place of this one (packaging/library/log.cc), so it needs an object of its own.
# The lint allows it and check.cc system calls that it forbids their neighbours.
set_source_files_properties(check.cc log.cc PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON)
# The linker takes whole objects into the client library, which must not need PCRE2.
set_source_files_properties(regex/java_regex.cc regex/translation.cc PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON)
# Only callers of fmt::format_to() link it.
set_source_files_properties(fmt_instantiation.cc PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON)
# Only servers use these, so the client library leaves them out.
set_source_files_properties(metric_page.cc recent_values.cc PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON)
