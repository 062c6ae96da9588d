#include "push_queue.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include <base/mark.h>
#include <runtime/transit.h>
#include <runtime/turn.h>

namespace dohle::replication {
namespace {

// A frame is full at either limit. They bound a turn, and let the follower flush while the next frame is on its way.
constexpr std::size_t kFullFrameRows = 512;
constexpr std::uint64_t kFullFrameBytes = 1U << 20U;
constexpr std::size_t kExpectedFrameBytes = 1024;
// The follower reports a new log start offset once it has stored it, and DeleteRecords waits for that.
constexpr std::chrono::milliseconds kLogStartPollInterval{20};

}  // namespace

// One stay of a partition on the stream.
class PushQueue::Member final : public Partition::Watch, public std::enable_shared_from_this<Member> {
 public:
  Member(PushQueue& queue, Partition& led, const ReadRequest& fetch)
      : partition(led.shared_from_this()),
        follower(*fetch.follower),
        epoch(fetch.current_leader_epoch),
        max_row_bytes(fetch.max_bytes),
        cursor(fetch.from),
        acknowledged(fetch.from),
        queue_(queue) {}
  ~Member() override { leave(); }  // while the partition lives
  void unwatch() { leave(); }

  const PartitionRef partition;
  const FollowerFetch follower;
  const LeaderEpoch epoch;
  const std::uint32_t max_row_bytes;
  Offset cursor;  // everything below has been sent
  Offset acknowledged;
  LeaderMarks sent;
  bool is_due = false;
  bool is_uncommitted = false;
  bool is_polled = false;   // for its log start offset
  bool is_leaving = false;  // its next row is the last
  bool has_left = false;

 private:
  void wake() override { queue_.enqueue(*this); }
  PushQueue& queue_;
};

PushQueue::PushQueue(ShardReplicas& here, runtime::Gate& gate, const PushOffer& stream, Send send)
    : here_(here), gate_(gate), stream_(stream), send_(std::move(send)), window_(stream.limits) {}

PushQueue::~PushQueue() = default;

std::optional<PartitionRead> PushQueue::join(Partition& partition, ReadRequest fetch) {
  if (ended_.stopped() || fetch.current_leader_epoch == kNoLeaderEpoch) return std::nullopt;
  if (!partition.in_sync().is_in_sync(fetch.follower->follower)) return std::nullopt;
  auto member = std::make_shared<Member>(*this, partition, fetch);
  fetch.max_bytes = 0;
  fetch.min_one_batch = false;
  auto checked = partition.read_now(fetch);
  if (!checked || checked->diverging) return std::nullopt;
  DOHLE_MARK("replication.joined_stream");
  MemberRef& present = members_[partition.id()];
  // A repeated Fetch keeps the cursor. Its position may be old, and the next acknowledgement corrects that.
  if (present != nullptr && present->follower.push_token != member->follower.push_token) {
    present->is_leaving = true;
    enqueue(*std::exchange(present, nullptr));
  }
  if (present == nullptr) present = std::move(member);
  enqueue(*present);
  return std::move(*checked);
}

void PushQueue::end() {
  ended_.stop();
  here_.shard().executor().cancel_timer(std::exchange(timer_, runtime::kNoTimer));
  for (const auto& [id, member] : std::exchange(members_, {})) remove(*member);
  due_.clear();
  uncommitted_.clear();
}

void PushQueue::remove(Member& member) {
  member.has_left = true;
  member.unwatch();
  const auto at = members_.find(member.partition->id());
  if (at != members_.end() && at->second.get() == &member) members_.erase(at);
}

void PushQueue::enqueue(Member& member) {
  if (member.has_left || ended_.stopped() || std::exchange(member.is_due, true)) return;
  member.unwatch();
  due_.push_back(member.shared_from_this());
  if (due_.size() == 1) send_soon();
}

void PushQueue::send_soon() {
  if (!due_.empty() && !std::exchange(is_sending_, true)) runtime::spawn(send_due());
}

runtime::Task<void> PushQueue::send_due() {
  const auto self = shared_from_this();
  const auto pass = gate_.enter();
  runtime::Shard& shard = here_.shard();
  co_await runtime::yield();  // for the other appends of this turn
  while (!due_.empty()) {
    const auto at = window_.next_frame_at();
    if (!at) break;
    shard.executor().cancel_timer(std::exchange(timer_, runtime::kNoTimer));
    if (const auto now = shard.clock().now(); *at > now) {
      timer_ = shard.executor().start_timer(*at - now, [this] { send_soon(); });
      break;
    }
    if (Frame frame = build_frame(); !frame.rows.empty()) runtime::spawn(exchange(std::move(frame)));
    if (!due_.empty()) co_await runtime::maybe_yield();
  }
  is_sending_ = false;
}

PushQueue::Frame PushQueue::build_frame() {
  Frame frame{.writer = protocol::Writer(kExpectedFrameBytes), .rows = {}, .size = {}};
  frame.rows.reserve(std::min(due_.size(), kFullFrameRows));
  while (!due_.empty() && frame.rows.size() < kFullFrameRows && frame.writer.size() < kFullFrameBytes) {
    const MemberRef member = due_.front();
    if (!member->has_left && !add_row(member, frame)) break;
    due_.pop_front();
  }
  frame.size.sent_at = here_.shard().clock().now();
  frame.size.is_full = !due_.empty();
  return frame;
}

std::optional<PartitionRead> PushQueue::read(Member& member, std::uint64_t max_bytes) {
  Partition& partition = *member.partition;
  if (member.is_leaving || !partition.check_leader(member.epoch)) return std::nullopt;
  // Fetch has the rules for throttles, damage, the disk and the gaps of compaction.
  const bool is_ordinary = partition.in_sync().is_pushed_in_sync(member.follower) && !partition.log().has_damage() &&
                           member.cursor >= partition.log().cleaned_end();
  if (!is_ordinary) return std::nullopt;
  auto read = partition.read_now(
      {.from = member.cursor,
       .max_bytes = static_cast<std::uint32_t>(std::min<std::uint64_t>(max_bytes, member.max_row_bytes)),
       .min_one_batch = true,
       .isolation = Isolation::kLogEnd,
       .current_leader_epoch = member.epoch,
       .follower = member.follower,
       .is_news = false});
  if (read && read->at_end) read->next_offset = member.cursor;
  if (!read || (!read->at_end && (read->bytes == 0 || read->next_offset <= member.cursor))) return std::nullopt;
  return std::move(*read);
}

bool PushQueue::add_row(const MemberRef& member, Frame& frame) {
  const std::uint64_t used = frame.writer.size() + kPushRowHeaderBytes;
  if (std::cmp_greater(used, stream_.limits.max_frame_bytes)) return false;
  const std::uint64_t room = static_cast<std::uint64_t>(stream_.limits.max_frame_bytes) - used;
  const auto found = read(*member, room);
  const bool fits = found && found->bytes <= room;
  if (found && !fits && !frame.rows.empty()) return false;
  PushRow row{.id = member->partition->id(), .token = member->follower.push_token, .leader_epoch = member->epoch};
  member->is_due = false;
  if (!fits) {
    DOHLE_MARK("replication.leader_ended_push");
    encode_push_row(frame.writer, row, {});
    frame.rows.push_back({member, kNoOffset});
    remove(*member);
    return true;
  }
  row.from = std::exchange(member->cursor, found->next_offset);
  row.next = member->cursor;
  row.high_watermark = found->high_watermark;
  row.log_start = found->log_start;
  encode_push_row(frame.writer, row, found->records);
  frame.rows.push_back({member, row.next});
  frame.size.record_bytes += found->bytes;
  if (here_.throttled().leads(row.id)) here_.broker().quotas().leader.record(found->bytes, here_.shard().clock().now());
  watch(member, *found);
  return true;
}

// The high watermark goes along with the partition's next records, unless consumers read at followers.
void PushQueue::watch(const MemberRef& member, const PartitionRead& sent) {
  member->sent = {.high_watermark = sent.high_watermark, .log_start = sent.log_start};
  const bool has_readers = here_.broker().replication_config().has_follower_readers;
  if (!has_readers && sent.high_watermark < member->cursor && !std::exchange(member->is_uncommitted, true)) {
    uncommitted_.push_back(member);
    if (uncommitted_.size() == 1) runtime::spawn(send_high_watermarks());
  }
  member->partition->log().expect_readers();
  member->partition->watch_end(member->cursor, has_readers ? sent.high_watermark : kNoOffset, *member);
}

runtime::Task<void> PushQueue::send_high_watermarks() {
  const auto self = shared_from_this();
  const auto pass = gate_.enter();
  const std::chrono::milliseconds interval(std::max(here_.broker().replication_config().fetcher.wait_max_ms, 1));
  while (!uncommitted_.empty() && co_await runtime::sleep_for(interval, &ended_)) {
    std::erase_if(uncommitted_, [this](const MemberRef& member) {
      const bool has_news = member->has_left || member->partition->has_failed() ||
                            member->partition->high_watermark() > member->sent.high_watermark;
      if (has_news) enqueue(*member);
      member->is_uncommitted = !has_news && member->sent.high_watermark < member->cursor;
      return !member->is_uncommitted;
    });
  }
}

runtime::Task<void> PushQueue::exchange(Frame frame) {
  const auto self = shared_from_this();
  const auto pass = gate_.enter();
  window_.on_sent(frame.size);
  here_.traffic().bytes_out += frame.size.record_bytes;
  ++here_.traffic().pushed_frames;
  PushRows rows{.fragments = {}, .count = frame.rows.size(), .bytes = frame.writer.size()};
  rows.fragments = runtime::share_fragments(frame.writer.finish());
  const std::optional<PushResults> results = co_await send_(std::move(rows));
  if (!results) co_return end();
  window_.on_acknowledged(frame.size, here_.shard().clock().now());
  for (std::size_t i = 0; i < frame.rows.size(); ++i) acknowledge(frame.rows[i], (*results)[i]);
  send_soon();
}

void PushQueue::acknowledge(const SentRow& row, Offset stored_log_start) {
  Member& member = *row.member;
  if (member.has_left) return;
  if (stored_log_start < Offset(0)) return remove(member);
  member.acknowledged = std::max(member.acknowledged, row.next);
  FollowerFetch follower = member.follower;
  follower.log_start = stored_log_start;
  follower.is_acknowledgement = true;
  if (!member.partition->acknowledge(member.epoch, follower, member.acknowledged)) {
    DOHLE_MARK("replication.late_acknowledgement");
    member.is_leaving = true;
    return enqueue(member);
  }
  if (stored_log_start < member.sent.log_start && !std::exchange(member.is_polled, true)) {
    runtime::spawn(ask_again(row.member));
  }
}

runtime::Task<void> PushQueue::ask_again(MemberRef member) {
  const auto self = shared_from_this();
  const auto pass = gate_.enter();
  co_await runtime::sleep_for(kLogStartPollInterval, &ended_);
  member->is_polled = false;
  enqueue(*member);
}

}  // namespace dohle::replication
