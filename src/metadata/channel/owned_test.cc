#include "channel/owned.h"

#include <gtest/gtest.h>

#include <base/reader.h>
#include <protocol/messages/create_topics_response.h>
#include <protocol/messages/list_partition_reassignments_response.h>
#include <protocol/writer.h>

#include "security/client_address.h"

namespace dohle::metadata {
namespace {

// Decodes from bytes that are overwritten afterwards.
template <typename M>
M own_decoded(const M& message, std::int16_t version) {
  protocol::Writer writer;
  message.encode(writer, version);
  std::vector<std::uint8_t> bytes(writer.bytes().begin(), writer.bytes().end());
  Reader reader(bytes);
  M decoded = M::decode(reader, version).value();
  own(decoded);
  std::ranges::fill(bytes, 0xAA);
  return decoded;
}

TEST(Owned, EveryTextOutlivesItsBuffer) {
  protocol::CreateTopicsResponse created;
  auto& topic = created.topics.emplace_back();
  topic.name = "orders";
  topic.topic_id = {1, 2};
  topic.error_message = Text("a sentence that is longer than a short string may be");
  auto& config = topic.configs->emplace_back();
  config.name = "retention.ms";
  config.value = Text("1000");
  EXPECT_EQ(own_decoded(created, 7), created);

  protocol::ListPartitionReassignmentsResponse listed;
  auto& moving = listed.topics.emplace_back();
  moving.name = "orders";
  moving.partitions.emplace_back().adding_replicas = {4, 5};
  EXPECT_EQ(own_decoded(listed, 0), listed);
}

TEST(ClientAddress, IsFourOrSixteenBytes) {
  EXPECT_EQ(address_bytes("10.0.0.7"), (std::vector<std::uint8_t>{10, 0, 0, 7}));
  std::vector<std::uint8_t> v6(16);
  v6[15] = 1;
  EXPECT_EQ(address_bytes("::1"), v6);
  v6[0] = 0xfe;
  v6[1] = 0x80;
  EXPECT_EQ(address_bytes("fe80::1"), v6);
  EXPECT_EQ(address_bytes("fe80:0:0:0:0:0:0:1"), v6);
  EXPECT_EQ(address_bytes("10.0.0.256"), address_bytes("0.0.0.0"));
  EXPECT_EQ(address_bytes(""), address_bytes("0.0.0.0"));
  EXPECT_EQ(address_bytes("a name"), (std::vector<std::uint8_t>{0, 0, 0, 0}));
}

}  // namespace
}  // namespace dohle::metadata
