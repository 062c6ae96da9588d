// ShardAffinity: the shard that most of a connection's recent requests have used, if there is one. No I/O.
#pragma once

#include <algorithm>
#include <cstddef>
#include <optional>

namespace dohle::transport {

// A majority vote in constant space. A vote for another shard counts double, so the winner needs more than two thirds
// of the votes, and a connection that uses two shards equally does not move back and forth.
class ShardAffinity {
 public:
  // The lead in votes that makes a shard the preferred one. A move costs about as much as two crossings.
  static constexpr int kLead = 16;

  void vote(std::size_t shard) {
    if (lead_ == 0) candidate_ = shard;
    lead_ = shard == candidate_ ? std::min(lead_ + 1, kLead) : std::max(lead_ - 2, 0);
  }
  [[nodiscard]] std::optional<std::size_t> preferred() const {
    return lead_ == kLead ? std::optional(candidate_) : std::nullopt;
  }

 private:
  std::size_t candidate_ = 0;
  int lead_ = 0;
};

}  // namespace dohle::transport
