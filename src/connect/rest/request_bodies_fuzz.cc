// The body of a request to Connect's REST API, as each route reads it. No request is carried out.
#include <cstddef>
#include <cstdint>
#include <string>

#include <base/bytes.h>
#include <base/check.h>

#include "rest/rest_face.h"

namespace dohle::connect {
namespace {

// Settings that were read are the same after they have been written as JSON and read again.
void check_round_trip(const PropertyMap& settings) {
  Value::Map json;
  for (const auto& [key, value] : settings) json.push_back({key, value});
  DOHLE_CHECK(properties_of(parse_json(to_json(json)).value()).value() == settings);
}

void check_offsets(const std::string& body) {
  const auto offsets = read_offsets(body);
  if (!offsets) return;
  DOHLE_CHECK(!offsets->empty());
  const auto checked = check_source_offsets("org.apache.kafka.connect.file.FileStreamSourceConnector", *offsets);
  DOHLE_CHECK(checked || checked.error().code == Errc::kMalformed);
  const auto changes = read_sink_offsets(*offsets);
  DOHLE_CHECK(changes || changes.error().code == Errc::kMalformed);
  if (!changes) return;
  const std::size_t count = changes->altered.size() + changes->deleted.size();
  DOHLE_CHECK(count > 0 && count <= offsets->size());
}

void check_input(const std::string& body) {
  if (const auto creation = read_creation(body)) {
    DOHLE_CHECK(!creation->name.starts_with(' ') && !creation->name.ends_with(' '));
    check_round_trip(creation->config);
  }
  check_offsets(body);
  const auto json = parse_json(body);
  if (!json) return;
  if (const auto settings = properties_of(*json)) check_round_trip(*settings);
  static_cast<void>(read_level(json->text_at("level")));
}

}  // namespace
}  // namespace dohle::connect

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  dohle::connect::check_input(std::string(dohle::as_text({data, size})));
  return 0;
}
