// Dohle's extension of Produce (version 9 and later), with which a mirror appends batches at their source offsets. See
// docs/decisions/020-mirrors-that-keep-offsets.md.
//
// The request has acks = kMirrorAcks, which every other broker rejects with INVALID_REQUIRED_ACKS, and is acknowledged
// like acks=all. A partition's records are one or more batches of magic 2 that cover every offset from the log end on.
// A batch without records stands for a gap. If the first batch does not begin at the log end, nothing is written and
// the error is OFFSET_OUT_OF_RANGE.
#pragma once

#include <cstdint>
#include <string_view>

namespace dohle::protocol {

// The topic setting that makes a topic a mirror topic. Its value names the topic that is copied.
inline constexpr std::string_view kMirrorSourceConfig = "mirror.source";
// The value that mirror.source had when the topic was promoted.
inline constexpr std::string_view kMirrorPromotedFromConfig = "mirror.promoted.from";

inline constexpr std::int16_t kMirrorAcks = -2;
inline constexpr std::int16_t kFirstMirrorProduceVersion = 9;
// A tagged field of each topic, in UTF-8. Unless it equals the topic's mirror.source, the error is POLICY_VIOLATION.
inline constexpr std::uint32_t kMirrorSourceTag = 10'000;
// An empty tagged field of a partition. If the batches have no records and begin at the log start offset, that moves to
// their end.
inline constexpr std::uint32_t kMovesLogStartTag = 10'001;
// The offsets of one append, so that they fit into one segment.
inline constexpr std::int64_t kMaxMirrorSpan = std::int64_t{1} << 31;

}  // namespace dohle::protocol
