// A leader's frame, a follower's response, and the fields of Fetch. A frame that is accepted has only consistent rows,
// and they cover exactly its bytes.
#include <cstddef>
#include <cstdint>

#include <base/check.h>
#include <replication/push_protocol.h>

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  namespace replication = dohle::replication;
  const dohle::Bytes bytes(data, size);
  if (const auto frame = replication::PushFrame::decode(bytes)) {
    std::size_t covered = sizeof(std::int32_t) + sizeof(replication::StreamId);
    for (const replication::PushRow& row : frame->rows) {
      covered += replication::kPushRowHeaderBytes + row.records.size();
      DOHLE_CHECK(row.next == dohle::kNoOffset || (row.from >= dohle::Offset(0) && row.from <= row.next));
    }
    DOHLE_CHECK(covered == size);
  }
  dohle::Reader reader(bytes);
  if (const auto response = replication::PushResponse::decode(reader, 0)) {
    DOHLE_CHECK(response->results.size() * sizeof(std::int64_t) == size);
  }
  const dohle::protocol::UnknownTags tags{{dohle::protocol::kPushApiKey, dohle::Blob::view(bytes)}};
  if (const auto offer = replication::find_push_offer(tags)) DOHLE_CHECK(offer->limits.max_frames > 0);
  static_cast<void>(replication::find_push_token(tags));
  return 0;
}
