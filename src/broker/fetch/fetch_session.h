// Incremental fetch sessions (KIP-227, KIP-516). A shard keeps the sessions that its connections opened; a session's id
// tells its shard. Sans-I/O.
//
// A partition that was read to its end rests until it has news: a fetch costs what happens, not what is subscribed to.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <tuple>
#include <vector>

#include <base/ids.h>
#include <protocol/error_code.h>
#include <replication/push_ids.h>
#include <runtime/clock.h>
#include <runtime/random.h>

namespace dohle::broker {

inline constexpr std::int32_t kNoFetchSession = 0;
inline constexpr std::int32_t kInitialFetchEpoch = 0;
inline constexpr std::int32_t kFinalFetchEpoch = -1;

// One partition of a fetch, by name (up to version 12) or by id.
struct FetchTarget {
  TopicId topic_id;
  std::string topic;
  std::int32_t partition = 0;

  std::int32_t current_leader_epoch = -1;
  Offset fetch_offset;
  std::int32_t last_fetched_epoch = -1;
  std::int32_t max_bytes = 0;
  Offset log_start = kNoOffset;  // of a follower
  bool is_news = true;           // said by this request, or by one before it that was refused
  replication::PushToken push_token = replication::kNoPushToken;  // of a follower that wants it pushed
  // What whoever fetches was told last; none: nothing yet.
  Offset told_high_watermark = kNoOffset;
};

// What a client was last told about a partition; an incremental answer leaves out what has not changed.
struct FetchedState {
  Offset high_watermark = kNoOffset;
  Offset log_start_offset = kNoOffset;
  protocol::ErrorCode error = protocol::ErrorCode::kNone;
  bool has_records = false;
  bool diverging = false;
  bool has_preferred_replica = false;  // the leader withholds the records, so every response must name that replica
  bool is_pushed = false;              // likewise: it has joined a stream
};

struct FetchSessionRequest {
  std::int32_t session_id = kNoFetchSession;
  std::int32_t epoch = kFinalFetchEpoch;
  bool uses_topic_ids = false;
  bool from_follower = false;
  bool read_committed = false;
  std::vector<FetchTarget> targets;
  std::vector<FetchTarget> forgotten;
  std::uint64_t acl_version = 0;  // when it changes, resting partitions wake up and are authorized again
  // A consumer's fetch that does not wait. It reads the resting partitions too, because news of a record that was
  // acknowledged before it may still be on its way from another shard.
  bool is_immediate = false;
};

// In the order of a session; one that was answered with records gets a new one behind all others.
using FetchPlace = std::uint64_t;

// A session as a fetch found it.
struct SeenSession {
  std::int32_t session_id = kNoFetchSession;  // 0: the answer names no session
  std::int32_t next_epoch = 0;
  std::uint64_t wakes = 0;  // of its partitions, so far
  bool from_follower = false;
  std::uint64_t calls = 0;  // see FetchSessions::call_followers()
};

// What to read, and how to answer.
struct FetchPlan : SeenSession {
  protocol::ErrorCode error = protocol::ErrorCode::kNone;
  bool incremental = false;  // leave out partitions without news
  std::vector<FetchTarget> targets;
  std::vector<FetchPlace> places;  // of the targets, in a session
  std::size_t resting = 0;         // partitions of the session that are not among the targets
};

// A partition that was read to its end, and what the client knows of it then.
struct RestingPartition {
  FetchPlace place = 0;
  TopicIdPartition id;
  Offset high_watermark;
  Offset log_start;
  LeaderEpoch leader_epoch = kNoLeaderEpoch;  // as the client believes; none: not checked
  bool leader_only = true;                    // else a follower will do
  Offset log_end = kNoOffset;                 // for a follower, which waits for what is appended
};

// Watches the partitions that rest, wherever they live, and calls FetchSessions::wake() once for each that has news.
class RestWatcher {
 public:
  virtual ~RestWatcher() = default;
  // One that is watched for this session already is watched anew.
  virtual void watch(std::int32_t session_id, std::vector<RestingPartition> partitions) = 0;
  virtual void forget(std::int32_t session_id) = 0;
};

class FetchSessions {
 public:
  // Session ids of this cache are congruent to `shard` modulo `shards`.
  FetchSessions(std::size_t slots, std::size_t shard, std::size_t shards, runtime::Random& random)
      : slots_(slots), shard_(shard), shards_(shards), random_(random) {}

  [[nodiscard]] static std::size_t shard_of(std::int32_t session_id, std::size_t shards) {
    return static_cast<std::size_t>(session_id) % shards;
  }

  // Without one no partition rests.
  void set_watcher(RestWatcher* watcher) { watcher_ = watcher; }

  [[nodiscard]] FetchPlan begin(FetchSessionRequest request, runtime::MonotonicTime now);
  // Records what is answered for each target of the plan, in its order; returns which of them the answer must carry.
  // Targets that carry records move to the end of the session's order, so that none starves behind the byte limit.
  // `at_end`: targets that may rest from now on, in the order of the plan.
  [[nodiscard]] std::vector<bool> finish(const FetchPlan& plan, const std::vector<FetchedState>& states,
                                         std::vector<RestingPartition> at_end = {});

  // One target for each topic of the session, resting or not. Empty if they were returned in the last five seconds.
  [[nodiscard]] std::vector<FetchTarget> topics_to_count(std::int32_t session_id);

  void wake(std::int32_t session_id, FetchPlace place);
  // There are partitions here that followers may not have asked for yet: those who wait for others' records are let go,
  // and ask anew.
  void call_followers();
  // Rings once, when a partition has woken or a follower was called since the session was seen; at once if so.
  void ring_at_news(const SeenSession& seen, std::function<void()> bell);
  // A plan with those that have woken since; nothing when there are none, and nobody was called.
  [[nodiscard]] std::optional<FetchPlan> renew(const SeenSession& seen) const;

  [[nodiscard]] bool contains(std::int32_t session_id) const { return sessions_.contains(session_id); }
  [[nodiscard]] std::size_t size() const { return sessions_.size(); }
  [[nodiscard]] std::uint64_t evictions() const { return evictions_; }

 private:
  using Key = std::tuple<TopicId, std::string, std::int32_t>;
  struct Entry {
    FetchPlace place = 0;
    FetchTarget target;
    FetchedState told;
    bool fresh = true;
    std::int32_t named_in = 0;  // the session's epoch when a request spoke of it last
  };
  struct Session {
    std::int32_t next_epoch = 1;
    bool uses_topic_ids = false;
    bool from_follower = false;
    bool read_committed = false;
    std::uint64_t acl_version = 0;
    runtime::MonotonicTime created;
    runtime::MonotonicTime last_used;
    runtime::MonotonicTime topics_counted;
    FetchPlace next_place = 0;
    std::map<FetchPlace, Entry> order;
    std::map<FetchPlace, Entry*> awake;  // all others rest
    std::map<Key, Entry*> by_key;
    bool has_rested = false;
    std::uint64_t wakes = 0;
    std::function<void()> bell;
  };
  using Sessions = std::map<std::int32_t, Session>;
  [[nodiscard]] bool has_news(const Session& session, const SeenSession& seen) const {
    return session.wakes != seen.wakes || (session.from_follower && calls_ != seen.calls);
  }

  static Key key_of(const FetchTarget& target) { return {target.topic_id, target.topic, target.partition}; }
  FetchPlan open(FetchSessionRequest request, runtime::MonotonicTime now);
  FetchPlan resume(Sessions::iterator at, FetchSessionRequest request, runtime::MonotonicTime now);
  bool make_room(std::size_t targets, bool from_follower, runtime::MonotonicTime now);
  std::int32_t new_id();
  void end(Sessions::iterator session);
  static FetchPlace put(Session& session, FetchTarget target, std::int32_t now);
  static void remove(Session& session, const FetchTarget& target);
  static void wake_all(Session& session);
  static void move_to_end(Session& session, Entry& entry);
  // No other fetch of the session has begun since.
  [[nodiscard]] static bool is_latest(const Session& session, const SeenSession& seen) {
    return session.next_epoch == seen.next_epoch;
  }
  // `now`: of the request that it is for, if it is its first plan.
  [[nodiscard]] FetchPlan plan_of(std::int32_t id, const Session& session, std::int32_t now) const;
  void rest(std::int32_t id, Session& session, std::vector<RestingPartition> at_end);

  std::uint64_t evictions_ = 0;
  std::size_t slots_;
  std::size_t shard_;
  std::size_t shards_;
  runtime::Random& random_;
  RestWatcher* watcher_ = nullptr;
  std::uint64_t calls_ = 0;
  Sessions sessions_;
};

}  // namespace dohle::broker
