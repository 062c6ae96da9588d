// Pushed replication between Dohle nodes. docs/development/PROTOCOL.md has the bytes, and
// docs/decisions/017-pushed-replication.md the reasons.
//
// 1. A follower's Fetch has a PushOffer. The leader connects to the follower, and sends a heartbeat on that stream.
// 2. The follower names the stream in its offer, and adds a new token to each partition's position.
// 3. The leader checks the position as in any Fetch, responds with the token instead of records, and pushes rows.
// 4. The follower responds to a frame when its rows are durable.
//
// A partition returns to Fetch when the leader sends a last row, when the follower rejects a row, or when the stream
// ends. The follower then discards its token, so no row or response that is still on its way can count.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <vector>

#include <base/bytes.h>
#include <base/ids.h>
#include <base/reader.h>
#include <base/result.h>
#include <protocol/message.h>
#include <protocol/push_api.h>
#include <protocol/writer.h>
#include <replication/push_ids.h>
#include <runtime/clock.h>
#include <runtime/fragment.h>

namespace dohle::replication {

inline constexpr runtime::Duration kStreamHeartbeatInterval = std::chrono::milliseconds(500);
// A follower returns to Fetch after this long without a frame.
inline constexpr runtime::Duration kStreamTimeout = std::chrono::seconds(2);

// What a follower accepts.
struct PushLimits {
  std::int32_t max_frames = 0;        // unacknowledged, of one shard of the leader
  std::int32_t max_window_bytes = 0;  // likewise
  std::int32_t max_frame_bytes = 0;   // of a request's rows
  friend bool operator==(const PushLimits&, const PushLimits&) = default;
};

// In a Fetch request.
struct PushOffer {
  StreamId stream = kNoStream;
  PushLimits limits;
  friend bool operator==(const PushOffer&, const PushOffer&) = default;
};

void add_push_offer(protocol::UnknownTags& tags, const PushOffer& offer);
// Nothing if the field is missing or malformed.
[[nodiscard]] std::optional<PushOffer> find_push_offer(const protocol::UnknownTags& tags);
// In a partition of a Fetch request or response.
void add_push_token(protocol::UnknownTags& tags, PushToken token);
[[nodiscard]] PushToken find_push_token(const protocol::UnknownTags& tags);

struct PushRow {
  TopicIdPartition id;
  PushToken token = kNoPushToken;
  LeaderEpoch leader_epoch = kNoLeaderEpoch;
  Offset from = kNoOffset;  // where the follower's log must end. Logs may have gaps, so the records do not show it.
  Offset next = kNoOffset;  // where it ends after the records. kNoOffset: the partition has left the stream.
  Offset high_watermark = kNoOffset;
  Offset log_start = kNoOffset;
  Bytes records{};  // of a decoded row
};

inline constexpr std::size_t kPushRowHeaderBytes = 68;
// The most that a request has beside its rows, including its header.
inline constexpr std::int32_t kPushFrameOverheadBytes = 128;

// Writes `row` with these records. Large ones are inserted, and not copied.
void encode_push_row(protocol::Writer& writer, const PushRow& row, const runtime::Fragments& records);

// One for each row: the follower's stored log start offset, or kNoOffset if the partition has left the stream.
using PushResults = std::vector<Offset>;

struct PushResponse {
  PushResults results;

  void encode(protocol::Writer& writer) const;
  [[nodiscard]] static Result<PushResponse> decode(Reader& reader, std::int16_t version);
};

// A frame as the leader sends it. One without rows is a heartbeat.
struct PushRequest {
  static constexpr std::int16_t kApiKey = protocol::kPushApiKey;
  using Response = PushResponse;

  BrokerId leader = kNoBroker;
  StreamId stream = kNoStream;
  runtime::Fragments rows{};  // encoded

  void encode(protocol::Writer& writer, std::int16_t version) const;
};

// A frame as the follower receives it. The rows view `body`.
struct PushFrame {
  BrokerId leader = kNoBroker;
  StreamId stream = kNoStream;
  std::vector<PushRow> rows;

  [[nodiscard]] static Result<PushFrame> decode(Bytes body);
};

}  // namespace dohle::replication
