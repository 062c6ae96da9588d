// The file in which a follower saves the batches that it is about to truncate. It lies directly in the log directory,
// where Apache Kafka ignores it, and outlives the replica. Format 1 is one line of text, followed by the batches:
//
//   dohle-truncated 1 <topic> <partition> <first offset> <high watermark> <end offset>\n
//
// A placeholder (storage/damage.h) stands for batches that were damaged in the log. The file's name begins with
// `<topic>-<partition>.<first offset>-<end offset>.<leader epoch>.<digits>`.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include <base/ids.h>
#include <base/result.h>

namespace dohle::storage {

// Holds records from below the replica's high watermark, or from before an unclean election. They raise an alert.
inline constexpr std::string_view kCommittedSuffix = ".truncated";
// Holds records that the replica did not know to be committed, or that it fetches again.
inline constexpr std::string_view kUnconfirmedSuffix = ".truncated-tail";
// `dohle restore-records` has written the records to a topic.
inline constexpr std::string_view kRestoredSuffix = ".truncated-restored";
inline constexpr std::string_view kPartialSuffix = ".truncated-partial";
inline constexpr std::size_t kMaxTopicBytesInName = 120;

struct TruncatedHeader {
  static constexpr std::size_t kMaxBytes = 512;

  TopicPartition partition;
  Offset first;
  Offset high_watermark;  // of the replica, before the truncation
  Offset end;             // the replica's log end; the batches end earlier if they exceeded the size limit

  [[nodiscard]] std::string format() const;
  // `start` is the beginning of a file. The batches follow format().size() bytes. kMalformed for any other file.
  [[nodiscard]] static Result<TruncatedHeader> parse(std::string_view start);
  // What a file's name says, for a first line that is damaged. The high watermark is kNoOffset, and the topic may be
  // shortened. Nothing for a name of another form.
  [[nodiscard]] static std::optional<TruncatedHeader> from_name(std::string_view name);
};

// One of the four suffixes above, if `name` has one.
[[nodiscard]] std::optional<std::string_view> truncated_suffix(std::string_view name);

}  // namespace dohle::storage
