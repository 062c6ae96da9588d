// A principal, a line break and rules: a mapped name has no realm.
#include <cstddef>
#include <cstdint>
#include <string>

#include <base/bytes.h>
#include <base/check.h>
#include <base/property_lists.h>

#include "ascii.h"
#include "sasl/mechanism_settings.h"
#include "sasl/server/kerberos_rules.h"

namespace dohle::security {
namespace {

void check_input(std::string_view text) {
  const std::string_view principal = consume_until(text, '\n').value_or("a/b@R");
  const auto rules = KerberosRules::parse(list_items(text));
  if (rules) DOHLE_CHECK(!rules->short_name(principal, "R").value_or("").contains('@'));
}

}  // namespace
}  // namespace dohle::security

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  dohle::security::check_input(dohle::as_text(dohle::Bytes(data, size)));
  return 0;
}
