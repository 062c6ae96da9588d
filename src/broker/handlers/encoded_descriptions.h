// EncodedDescriptions: a DescribeConfigs response that is encoded while it is built. Encoding and freeing the results
// for thousands of topics at once would take a turn of over 100 ms.
#pragma once

#include <cstddef>
#include <cstdint>

#include <protocol/messages/describe_configs_response.h>
#include <protocol/writer.h>
#include <runtime/fragment.h>

namespace dohle::broker {

class EncodedDescriptions {
 public:
  // All calls name the same version.
  void add(protocol::DescribeConfigsResponse::DescribeConfigsResult result, std::int16_t version);
  // Writes the same bytes as a DescribeConfigsResponse with these results.
  void encode(protocol::Writer& writer, std::int16_t version) const;

  std::int32_t throttle_time_ms = 0;

 private:
  std::uint32_t count_ = 0;
  runtime::Fragments full_chunks_;
  protocol::Writer chunk_;
};

}  // namespace dohle::broker
