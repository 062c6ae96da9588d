// FetchState: where one followed partition stands in its fetcher. No I/O.
//
//   kVerifying -> kPaused -> kFetching -> kPushed
//                    ^-----------'-----------'          any phase -> kEnded
//
// Work on a partition suspends for the disk and the network, and the partition may be paused, moved to another fetcher
// or dropped meanwhile. Each piece of work therefore holds a ticket, and changes nothing once that is no longer valid.
// The token does the same for the leader's messages.
#pragma once

#include <cstdint>

#include <base/check.h>
#include <replication/push_ids.h>

namespace dohle::replication {

class FetchState {
 public:
  enum class Phase : std::uint8_t {
    kVerifying,  // the log may have to be truncated before its first fetch
    kPaused,     // it waits for an append, a flush, a throttle or a retry
    kFetching,   // in the fetch session, with a durable log
    kPushed,     // on the leader's stream
    kEnded,
  };
  enum class Ticket : std::uint64_t {};

  [[nodiscard]] Phase phase() const { return phase_; }
  [[nodiscard]] Ticket ticket() const { return Ticket{generation_}; }
  [[nodiscard]] bool is_valid(Ticket held) const { return held == ticket() && phase_ != Phase::kEnded; }
  // kNoPushToken unless it is fetching or pushed.
  [[nodiscard]] PushToken token() const { return token_; }
  [[nodiscard]] bool has_token(PushToken token) const { return token == token_ && token != kNoPushToken; }

  void on_verified() { move(Phase::kVerifying, Phase::kPaused); }
  // The whole log is durable, and its end becomes the position in the session. `token` has not been used before.
  void resume(PushToken token) {
    move(Phase::kPaused, Phase::kFetching);
    token_ = token;
  }
  // The leader has returned the token, in a response or in a row. Either may come first.
  void on_pushed() {
    if (phase_ != Phase::kPushed) move(Phase::kFetching, Phase::kPushed);
  }
  // Abandons all work, and returns the ticket for the work that resumes the partition. A verification stays due.
  [[nodiscard]] Ticket pause() {
    DOHLE_CHECK(phase_ != Phase::kEnded);
    if (phase_ != Phase::kVerifying) phase_ = Phase::kPaused;
    token_ = kNoPushToken;
    return Ticket{++generation_};
  }
  void end() {
    phase_ = Phase::kEnded;
    token_ = kNoPushToken;
  }

 private:
  void move(Phase from, Phase to) {
    DOHLE_CHECK(phase_ == from);
    phase_ = to;
  }

  Phase phase_ = Phase::kVerifying;
  std::uint64_t generation_ = 0;
  PushToken token_ = kNoPushToken;
};

}  // namespace dohle::replication
