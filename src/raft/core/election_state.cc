#include "core/election_state.h"

#include <algorithm>

#include <base/json.h>
#include <fmt/format.h>

namespace dohle::raft {

namespace {

// Whether `json` is an object of integers, strings, nulls and arrays of voters, whose ids are added to `voters`.
bool read_voters(const Json& json, std::vector<std::int32_t>& voters) {
  for (const auto& [name, value] : json.members()) {
    if (!value.is_integer() && !value.is_string() && !value.is_null() && !value.is_array()) return false;
    for (const Json& voter : value.items()) {
      const Json* id = voter.find("voterId");
      if (id == nullptr || !id->is_integer()) return false;
      voters.push_back(static_cast<std::int32_t>(id->as_integer()));
    }
  }
  return json.is_object();
}

std::unexpected<Error> malformed(std::string_view what) {
  return fail(Errc::kMalformed, fmt::format("the quorum-state file is damaged: {}", what));
}

}  // namespace

std::string encode_quorum_state(const ElectionState& state, std::int16_t data_version) {
  const std::int32_t leader = state.leader.value_or(-1);
  const std::int32_t voted = state.voted ? state.voted->id : -1;
  if (data_version == 0) {
    std::string voters;
    for (const std::int32_t id : state.voters)
      voters += fmt::format("{}{{\"voterId\":{}}}", voters.empty() ? "" : ",", id);
    return fmt::format(R"({{"clusterId":"","leaderId":{},"leaderEpoch":{},"votedId":{},"appliedOffset":0,)"
                       R"("currentVoters":[{}],"data_version":0}})",
                       leader, state.epoch.value(), voted, voters);
  }
  const Uuid directory = state.voted ? state.voted->directory_or_zero() : kZeroUuid;
  return fmt::format(R"({{"leaderId":{},"leaderEpoch":{},"votedId":{},"votedDirectoryId":"{}","data_version":1}})",
                     leader, state.epoch.value(), voted, directory.to_string());
}

Result<ElectionState> decode_quorum_state(std::string_view text) {
  const auto json = read_json_tree(text, {.max_depth = 3, .ignore_trailing_text = true});
  std::vector<std::int32_t> voters;
  if (!json || !read_voters(*json, voters)) return malformed("it is not one line of JSON");
  const auto number = [&json](std::string_view key) -> std::optional<std::int64_t> {
    const Json* value = json->find(key);
    return value != nullptr && value->is_integer() ? std::optional(value->as_integer()) : std::nullopt;
  };
  const auto version = number("data_version");
  if (!version) return malformed("it has no data_version");
  if (*version != 0 && *version != 1) {
    return fail(Errc::kUnsupported,
                fmt::format("the quorum-state file has data_version {}, 0 and 1 are known", *version));
  }
  const auto epoch = number("leaderEpoch");
  const auto leader = number("leaderId");
  const auto voted = number("votedId");
  const auto fits = [](std::optional<std::int64_t> n, std::int64_t least) {
    return n && *n >= least && *n <= INT32_MAX;
  };
  if (!fits(epoch, 0) || !fits(leader, -1) || !fits(voted, -1)) {
    return malformed("leaderEpoch, leaderId or votedId is missing or out of range");
  }
  ElectionState out{.epoch = LeaderEpoch(static_cast<std::int32_t>(*epoch)), .voters = std::move(voters)};
  std::ranges::sort(out.voters);
  if (*leader >= 0) out.leader = static_cast<std::int32_t>(*leader);
  if (*voted < 0) return out;
  Uuid directory;
  if (*version == 1) {
    const Json* id = json->find("votedDirectoryId");
    if (id == nullptr || !id->is_string()) return malformed("votedDirectoryId is missing");
    auto parsed = Uuid::parse(id->as_string());
    if (!parsed) return malformed("votedDirectoryId is not a valid id");
    directory = *parsed;
  }
  out.voted = ReplicaKey::of(static_cast<std::int32_t>(*voted), directory);
  return out;
}

}  // namespace dohle::raft
