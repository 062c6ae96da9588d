// A client's settings, a list of servers, and the JSON that a custom connector receives from its worker.
#include <cstddef>
#include <cstdint>
#include <string_view>

#include <base/bytes.h>
#include <base/check.h>
#include <base/properties.h>
#include <client/client_config.h>
#include <client/consumer_config.h>
#include <client/producer_config.h>
#include <client/share_consumer.h>
#include <client/unused_settings.h>

#include "library/json_slices.h"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  namespace client = dohle::client;
  namespace json = dohle::v1::detail;
  const std::string_view text = dohle::as_text({data, size});
  const client::Properties properties = dohle::parse_java_properties(text).value_or(client::Properties());
  for (const auto& [name, value] : properties) {
    static_cast<void>(client::why_unused(name, properties, client::ClientKind::kAny));
  }
  static_cast<void>(client::ProducerConfig::from(properties));
  static_cast<void>(client::ConsumerConfig::from(properties));
  static_cast<void>(client::ShareConsumerConfig::from(properties));
  if (const auto servers = client::parse_servers(text)) DOHLE_CHECK(!servers->empty());
  for (const auto& [name, value] : json::slices_of(text)) {
    DOHLE_CHECK(!value.empty() && text.contains(value));
    static_cast<void>(json::text_of(json::slice_at(value, name)));
  }
  return 0;
}
