// Dohle's extension of Fetch, with which a follower has several requests in flight and keeps receiving while it
// flushes. docs/FILE-FORMATS.md has the bytes, and docs/decisions/017-pipelined-replication.md the reasons.
//
// 1. The follower offers it in each request of a session, until a response accepts. Other brokers ignore the offer.
// 2. The leader serves the session's further requests in order, and keeps a cursor for each partition. An ordinary row
//    of a request sets the cursor, and each row of a response that has records moves it.
// 3. The follower reports its durable offsets in rows of their own kind, which count as soon as they arrive.
// 4. After an error, or records without a next offset, the partition leaves the session until the follower adds it
// again.
#pragma once

#include <cstdint>
#include <optional>

#include <base/ids.h>
#include <protocol/message.h>

namespace dohle::replication {

// The most requests of one fetch session that wait at a leader.
inline constexpr int kMaxFetchDepth = 16;

enum class PipelineFlag : std::uint8_t {
  kOffered = 0,          // a request
  kAccepted = 1,         // a response, and the requests after it
  kAcknowledgement = 2,  // a request's row: it reports a durable offset, and leaves the cursor alone
  kSingleRead = 3,       // a request's row: the follower is throttled, and wants one response with records
};

void set_pipeline_flag(protocol::UnknownTags& tags, PipelineFlag flag);
[[nodiscard]] bool has_pipeline_flag(const protocol::UnknownTags& tags, PipelineFlag flag);

// The leader's cursor before and after a row with records. Logs may have gaps, so the records do not show it.
struct CursorMove {
  Offset from;
  Offset next;  // kNoOffset: the partition has left the session
};

void set_cursor_move(protocol::UnknownTags& tags, const CursorMove& move);
// Nothing if the field is missing or malformed.
[[nodiscard]] std::optional<CursorMove> find_cursor_move(const protocol::UnknownTags& tags);

}  // namespace dohle::replication
