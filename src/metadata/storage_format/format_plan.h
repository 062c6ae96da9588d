// What a format command comes to, before anything is written. Sans-I/O.
#pragma once

#include <cstdint>
#include <map>
#include <string>

#include <fmt/format.h>

#include <base/result.h>
#include <metadata/features.h>
#include <metadata/storage_format.h>
#include <raft/voter_set.h>

namespace dohle::metadata {

struct FormatPlan {
  MetadataVersion version;
  FeatureLevels levels;  // of all features, kraft.version among them
  std::vector<EncodedRecord> records;
  std::optional<raft::VoterSet> voters;  // of --standalone or --initial-controllers
  [[nodiscard]] std::int16_t kraft_version() const { return levels.at(std::string(kKRaftVersionFeature)); }
};

// The error is the sentence to print.
[[nodiscard]] Result<FormatPlan> plan_format(const StorageSettings& settings, const FormatOptions& options,
                                             runtime::Random& random);
// --add-scram: a user that a new cluster begins with, such as SCRAM-SHA-256=[name=alice,password=secret]; iterations,
// salt and saltedpassword may be there too.
[[nodiscard]] Result<EncodedRecord> scram_record(std::string_view argument, runtime::Random& random);

template <typename... Args>
std::unexpected<Error> refuse(fmt::format_string<Args...> format, Args&&... args) {
  return fail(Errc::kInvalidConfig, fmt::format(format, std::forward<Args>(args)...));
}

}  // namespace dohle::metadata
