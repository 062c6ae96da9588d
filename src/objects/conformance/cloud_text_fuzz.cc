// The parsers of the responses of GCS, Azure and token services, and of Azure's connection strings.
#include <cstddef>
#include <cstdint>
#include <string>

#include <base/bytes.h>
#include <base/check.h>

#include "azure/azure_client.h"
#include "gcs/gcs_client.h"
#include "rest/access_tokens.h"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  namespace objects = dohle::objects;
  const std::string text(dohle::as_text(dohle::Bytes(data, size)));
  for (const auto& page : {objects::parse_gcs_listing(text), objects::parse_azure_listing(text)}) {
    if (!page) continue;
    for (const auto& object : page->objects) DOHLE_CHECK(!object.key.empty() && object.modified_ms >= 0);
  }
  const auto token = objects::parse_token_response(text, 0);
  DOHLE_CHECK(!token || (!token->session_token.empty() && token->expires_ms.value_or(1) > 0));
  const auto container = objects::azure_container({.container = "c", .connection_string = text});
  DOHLE_CHECK(!container || container->key.empty() || !container->account.empty());
  return 0;
}
