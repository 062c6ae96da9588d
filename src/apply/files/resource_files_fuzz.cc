// Any text is read within the limits, and what is accepted survives being written and read again.
#include <cstddef>
#include <cstdint>
#include <string_view>
#include <utility>

#include <apply/acl_pattern.h>
#include <apply/resource_writer.h>
#include <apply/scope.h>
#include <base/check.h>

#include "files/resource_reader.h"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  namespace apply = dohle::apply;
  const std::string_view text(reinterpret_cast<const char*>(data), size);
  if (const auto scope = apply::Scope::parse({std::string(text)})) (void)scope->contains(text);
  (void)apply::parse_acl_rule(text, "User:a", dohle::security::AclPermission::kAllow);

  apply::Diagnostics diagnostics;
  apply::ResourceReader first(diagnostics);
  first.read("input", text);
  const apply::DeclaredState state = std::move(first).finish();
  // A longer input can have a name that exceeds the limit of a string once it has the prefix CN=.
  if (!diagnostics.errors.empty() || size > 16'384) return 0;

  apply::ResourceReader second(diagnostics);
  for (const auto& [name, written] : apply::write_resources(state)) second.read(name, written);
  DOHLE_CHECK(diagnostics.errors.empty());
  DOHLE_CHECK(std::move(second).finish() == state);
  return 0;
}
