// Promotion: turns the mirror topics of `dohle mirror --keep-offsets` into ordinary topics.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include <base/properties.h>
#include <base/result.h>
#include <client/admin.h>

namespace dohle::connect {

inline constexpr std::int64_t kMaxFailOverGap = std::int64_t{1} << 30;

struct MirrorTopicSelection {
  PropertyMap filters;                                 // MirrorSourceConnector's `topics` and `topics.exclude`
  std::optional<std::string> source_cluster;           // only copies of topics of the cluster with this ID
  std::optional<std::set<std::string>> verified = {};  // if set, any other selected mirror topic is an error
};
struct MirrorTopics {
  std::vector<std::string> mirrored;
  std::vector<std::string> promoted;
};
// Fails with kInvalidConfig for an invalid filter.
[[nodiscard]] runtime::Task<Result<MirrorTopics>> list_mirror_topics(client::Admin& target,
                                                                     MirrorTopicSelection selection);

// Makes one mirror topic writable; it does not verify. With a `gap` above 0, it first fences the mirror and skips so
// many offsets in each partition, so that no offset that the source may have used is used again. It can be repeated
// after a failure.
[[nodiscard]] runtime::Task<Result<>> promote_mirror_topic(client::Admin& target, std::string topic, std::int64_t gap);
// Until no broker takes any of them for a mirror topic, for at most default.api.timeout.ms.
[[nodiscard]] runtime::Task<Result<>> await_promotion(client::Admin& target, const std::vector<std::string>& topics);

// Sets Verification::deferred_settings on ordinary copies, and waits until every broker has them.
using DeferredSettings = std::map<std::string, std::map<std::string, std::optional<std::string>>>;
[[nodiscard]] runtime::Task<Result<>> apply_deferred_settings(client::Admin& target, DeferredSettings settings);

}  // namespace dohle::connect
