// EmptyVoters: what a voter that may have lost its log has learned about the others' logs, from their vote requests and
// responses. It allows two elections that such a voter otherwise stays out of:
// - the first one of a new cluster, unless another voter has records;
// - that of the only voter with records, because no better log exists.
#pragma once

#include <algorithm>
#include <cstdint>
#include <initializer_list>
#include <map>

#include <raft/voter_set.h>

namespace dohle::raft {

class EmptyVoters {
 public:
  // Replaces what was known of that voter.
  void note(std::int32_t id, bool is_empty) { is_empty_[id] = is_empty; }

  [[nodiscard]] bool has_seen_records() const {
    return std::ranges::any_of(is_empty_, [](const auto& entry) { return !entry.second; });
  }
  // False for as long as one of them has not been heard from.
  [[nodiscard]] bool are_all_empty(const VoterSet& voters, std::initializer_list<std::int32_t> except) const {
    return !voters.empty() && std::ranges::all_of(voters.voters(), [&](const auto& voter) {
      const auto known = is_empty_.find(voter.first);
      return std::ranges::count(except, voter.first) > 0 || (known != is_empty_.end() && known->second);
    });
  }

 private:
  std::map<std::int32_t, bool> is_empty_;
};

}  // namespace dohle::raft
