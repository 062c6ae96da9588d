// The parsers of S3's responses, of credentials, and of profiles.
#include <cstddef>
#include <cstdint>
#include <string_view>

#include <base/bytes.h>
#include <base/check.h>

#include "aws/credential_sources.h"
#include "aws/profiles.h"
#include "aws/xml.h"
#include "s3/responses.h"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  namespace objects = dohle::objects;
  const std::string_view text = dohle::as_text(dohle::Bytes(data, size));
  DOHLE_CHECK(objects::xml_text(text, "Code").size() <= size);
  // XML cannot contain a zero byte.
  DOHLE_CHECK(objects::xml_text("<a>" + objects::xml_escaped(text) + "</a>", "a") == (text.contains('\0') ? "" : text));
  DOHLE_CHECK(objects::error_in({.status = 400, .body = std::string(text)}, true, "name").has_value());
  if (const auto page = objects::parse_listing(text)) {
    for (const auto& object : page->objects) DOHLE_CHECK(!object.key.empty() && object.modified_ms >= 0);
  }
  for (const auto& credentials :
       {objects::parse_sts_credentials(text), objects::parse_json_credentials(text, "name")}) {
    DOHLE_CHECK(!credentials || !credentials->secret_access_key.empty());
  }
  objects::Profiles profiles;
  objects::parse_profiles(text, size % 2 == 0, profiles);
  for (const auto& [name, profile] : profiles) DOHLE_CHECK(!profile.get("aws_access_key_id").contains('\n'));
  return 0;
}
