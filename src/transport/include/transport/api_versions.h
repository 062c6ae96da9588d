// Which versions a peer speaks, asked with ApiVersions as Kafka's clients ask.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <string_view>
#include <utility>

#include <base/collections.h>
#include <base/result.h>
#include <runtime/clock.h>
#include <runtime/task.h>
#include <transport/client_connection.h>

namespace dohle::transport {

class ApiVersions {
 public:
  struct Range {
    std::int16_t min = 0;
    std::int16_t max = 0;
  };

  void add(std::int16_t api_key, Range range) { ranges_[api_key] = range; }
  // What the peer announced, by key.
  [[nodiscard]] const std::map<std::int16_t, Range>& ranges() const { return ranges_; }
  // What the cluster has agreed on, as the peer knew it at `epoch`; 0 for a feature that it did not name.
  void set_features(std::int64_t epoch, std::map<std::string, std::int16_t, std::less<>> levels) {
    features_epoch_ = epoch;
    features_ = std::move(levels);
  }
  [[nodiscard]] std::int64_t features_epoch() const { return features_epoch_; }
  [[nodiscard]] std::int16_t feature(std::string_view name) const { return find_or(features_, name); }
  // The newest version in both [min, max] and the peer's range; kUnsupported when there is none.
  [[nodiscard]] Result<std::int16_t> usable(std::int16_t api_key, std::int16_t min, std::int16_t max) const;
  template <typename M>
  [[nodiscard]] Result<std::int16_t> usable() const {
    return usable(M::kApiKey, M::kMinVersion, M::kMaxVersion);
  }

 private:
  std::map<std::int16_t, Range> ranges_;
  std::int64_t features_epoch_ = -1;
  std::map<std::string, std::int16_t, std::less<>> features_;
};

// Asks in our newest version, and again in the peer's when that is older.
[[nodiscard]] runtime::Task<Result<ApiVersions>> ask_api_versions(ClientConnection& connection,
                                                                  runtime::Duration timeout);

}  // namespace dohle::transport
