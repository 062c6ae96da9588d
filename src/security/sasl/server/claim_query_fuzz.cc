// A filter or a path, a line break and the claims of a token: a filter and its negation never both match.
#include <cstddef>
#include <cstdint>
#include <string>

#include <base/bytes.h>
#include <base/check.h>

#include "ascii.h"
#include "sasl/server/claim_query.h"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace dohle;
  using namespace dohle::security;
  std::string_view text = as_text(Bytes(data, size));
  const std::string query(consume_until(text, '\n').value_or(""));
  const Json claims = parse_json(text).value_or(Json::object());
  if (const auto path = parse_claim_path(query)) static_cast<void>(find_claim(claims, *path));
  const auto filter = ClaimFilter::parse(query);
  const auto negation = ClaimFilter::parse("!(" + query + ")");
  if (filter && negation) DOHLE_CHECK(!filter->matches(claims) || !negation->matches(claims));
  return 0;
}
