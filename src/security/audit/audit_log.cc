#include <security/audit_log.h>

#include <algorithm>
#include <array>
#include <atomic>
#include <chrono>
#include <deque>
#include <optional>
#include <utility>
#include <vector>

#include <fmt/format.h>

#include <base/config_keys.h>
#include <base/log.h>
#include <base/property_lists.h>
#include <runtime/sync.h>

#include "audit/audit_file.h"
#include "audit/audit_format.h"

namespace dohle::security {
namespace {

constexpr std::size_t kAuditCategories = kAuditCategoryNames.size();
constexpr std::size_t kMaxAuditBatchBytes = 256U << 10U;
constexpr std::size_t kAuditEventOverheadBytes = 64;
constexpr auto kAuditFlushLimit = std::chrono::seconds(2);
constexpr auto kAuditErrorInterval = std::chrono::seconds(30);
constexpr std::string_view kAuditProducerPrefix = "audit.log.producer.";

struct AuditSettings {
  AuditFileSettings file;
  std::string topic;
  std::array<bool, kAuditCategories> categories{};
  std::int64_t buffer_bytes = std::int64_t{16} << 20U;
  std::int64_t max_events_per_second = 1000;
};

Result<AuditSettings> read_audit_settings(const PropertyMap& properties) {
  AuditSettings out;
  const auto& names = kAuditCategoryNames;
  std::vector<std::string> wanted(names.begin(), names.end());
  std::erase(wanted, "read");
  const ConfigKeys keys{
      config_key("audit.log.file", out.file.path, "The file to write to."),
      config_key("audit.log.file.max.bytes", out.file.max_bytes, 0, INT64_MAX, "The size at which it is rotated."),
      config_key("audit.log.file.count", out.file.count, 1, 10'000, "The number of rotated files that are kept."),
      config_key("audit.log.topic", out.topic, "The topic to write to."),
      config_key("audit.log.categories", wanted, "The categories of events that are recorded."),
      config_key("audit.log.buffer.bytes", out.buffer_bytes, 4096, INT64_MAX, "Memory for events that wait."),
      config_key("audit.log.max.events.per.second", out.max_events_per_second, 1, INT32_MAX, "For each category.")};
  // A misspelt name would otherwise turn the log off.
  for (const auto& [key, value] : properties) {
    if (!key.starts_with(kAuditSettingPrefix) || key.starts_with(kAuditProducerPrefix) || defines_key(keys, key))
      continue;
    return fail(Errc::kInvalidConfig, fmt::format("{} is not a setting of the audit log", key));
  }
  DOHLE_TRY(read_keys(properties, keys, kBlankIsUnset));
  for (const std::string& name : wanted) {
    const auto found = std::ranges::find(names, name);
    if (found == names.end()) {
      return fail(Errc::kInvalidConfig,
                  fmt::format("audit.log.categories has '{}'; allowed are {}", name, fmt::join(names, ", ")));
    }
    out.categories[static_cast<std::size_t>(found - names.begin())] = true;
  }
  if (!out.file.path.empty() && !out.topic.empty()) {
    return fail(Errc::kInvalidConfig, "only one of audit.log.file and audit.log.topic may be set");
  }
  // An empty audit.log.topic turns the log off on purpose.
  if (out.file.path.empty() && !properties.contains("audit.log.topic") &&
      !settings_under(properties, kAuditProducerPrefix).empty()) {
    return fail(Errc::kInvalidConfig, "audit.log.producer.* is set, but audit.log.topic is not");
  }
  return out;
}

std::string audit_source(const AuditEnvironment& environment) {
  std::string out = fmt::format(R"("service":"{}","instance":)", environment.service);
  append_audit_text(out, environment.instance);
  if (!environment.cluster.empty()) append_audit_text(out += R"(,"cluster":)", environment.cluster);
  return fmt::format(R"({},"run":"{}")", out, environment.shards.at(0).random().uuid().to_string());
}

}  // namespace

// Events are formatted and admitted on the shard that records them, and numbered and written on shard 0.
class AuditLog::Queue : public std::enable_shared_from_this<Queue> {
 public:
  Queue(runtime::Shard& home, AuditSettings settings, std::string source, std::unique_ptr<AuditOutput> output)
      : home_(home), settings_(std::move(settings)), source_(std::move(source)), output_(std::move(output)) {}

  void start() {
    add_marker("LogStarted", "");
    runtime::spawn(tick(gate_.enter()));
    runtime::spawn(write(gate_.enter()));
  }

  [[nodiscard]] bool records(AuditCategory category) const {
    return settings_.categories[static_cast<std::size_t>(category)];
  }

  void record(const AuditEvent& event) {
    const auto category = static_cast<std::size_t>(event.category);
    // Any client can cause the other events, so they must not crowd out a change that may have taken effect.
    const bool is_limited = event.category != AuditCategory::kChange || event.outcome == AuditOutcome::kDenied ||
                            event.outcome == AuditOutcome::kFailure;
    if (is_limited && allowance_[category].fetch_sub(1) <= 0) {
      ++dropped_[category];
      return;
    }
    std::string members = audit_members(event);
    const std::uint64_t bytes = members.size() + kAuditEventOverheadBytes;
    const std::int64_t limit = is_limited ? settings_.buffer_bytes / 2 : settings_.buffer_bytes;
    if (std::cmp_greater(pending_bytes_.fetch_add(bytes) + bytes, limit)) {
      pending_bytes_ -= bytes;
      ++dropped_[category];
    } else if (home_.executor().is_current()) {
      add(std::move(members), bytes);
    } else {
      home_.executor().post([self = shared_from_this(), members = std::move(members), bytes]() mutable {
        self->add(std::move(members), bytes);
      });
    }
  }

  [[nodiscard]] AuditCounts counts() const {
    AuditCounts out{.written = written_, .dropped = reported_drops_, .pending_bytes = pending_bytes_};
    for (const auto& count : dropped_) out.dropped += count;
    return out;
  }

  runtime::Task<void> flush() {
    report_drops();
    const auto deadline = home_.clock().now() + kAuditFlushLimit;
    const std::uint64_t target = written_ + entries_.size();
    while (written_ < target && home_.clock().now() < deadline)
      co_await runtime::sleep_for(std::chrono::milliseconds(5));
  }

  runtime::Task<void> stop() {
    report_drops();
    add_marker("LogStopped", "");
    co_await flush();
    stopping_.stop();
    has_entries_.set();
    output_->cancel();
    co_await gate_.wait_empty();
    co_await output_->close();
    output_.reset();
    std::uint64_t lost = 0;
    for (const Entry& entry : entries_) lost += entry.events;
    if (lost > 0) log::error("audit", "The audit log stopped before it could write {} events", lost);
  }

 private:
  struct Entry {
    std::int64_t time_ms = 0;
    std::string members;
    std::uint64_t bytes = 0;   // counted in pending_bytes_; 0 for the log's own events
    std::uint64_t events = 0;  // the recorded events that it stands for
  };

  void add(std::string members, std::uint64_t bytes, std::uint64_t events = 1) {
    entries_.push_back({home_.clock().wall_ms(), std::move(members), bytes, events});
    has_entries_.set();
  }

  void add_marker(std::string_view action, std::string_view rest, std::uint64_t events = 0) {
    add(fmt::format(R"("category":"log","action":"{}"{})", action, rest), 0, events);
  }

  void report_drops() {
    std::uint64_t total = 0;
    std::string by_category;
    for (std::size_t i = 0; i < kAuditCategories; ++i) {
      const std::uint64_t count = dropped_[i].exchange(0);
      total += count;
      if (count > 0) by_category += fmt::format(R"(,"{}":{})", kAuditCategoryNames[i], count);
    }
    if (total == 0) return;
    reported_drops_ += total;
    add_marker("EventsDropped", fmt::format(R"(,"details":{{"count":{}{}}})", total, by_category), total);
    last_drop_report_ = written_ + entries_.size();
  }

  runtime::Task<void> tick([[maybe_unused]] runtime::Gate::Pass pass) {
    do {
      for (auto& allowance : allowance_) allowance = settings_.max_events_per_second;
      // Reports bypass the buffer's limit, so only one at a time may wait.
      if (written_ >= last_drop_report_) report_drops();
    } while (co_await runtime::sleep_for(std::chrono::seconds(1), &stopping_));
  }

  [[nodiscard]] std::vector<std::string> next_batch() const {
    std::vector<std::string> lines;
    std::size_t bytes = 0;
    for (const Entry& entry : entries_) {
      if (bytes >= kMaxAuditBatchBytes) break;
      lines.push_back(audit_line(entry.time_ms, source_, written_ + lines.size() + 1, entry.members));
      bytes += lines.back().size();
    }
    return lines;
  }

  // False if the log has stopped first.
  runtime::Task<bool> write_with_retries(const std::vector<std::string>& lines) {
    std::optional<runtime::MonotonicTime> logged_at;
    do {
      const auto result = co_await output_->write(lines);
      if (result && logged_at) log::info("audit", "The audit log is being written again");
      if (result) co_return true;
      if (!stopping_.stopped() && (!logged_at || home_.clock().now() - *logged_at >= kAuditErrorInterval)) {
        logged_at = home_.clock().now();
        log::error("audit", "Cannot write the audit log, and will retry: {}", result.error().message);
      }
    } while (co_await runtime::sleep_for(std::chrono::seconds(1), &stopping_) && !stopping_.stopped());
    co_return false;
  }

  runtime::Task<void> write([[maybe_unused]] runtime::Gate::Pass pass) {
    while (!stopping_.stopped()) {
      if (entries_.empty()) {
        has_entries_.reset();
        co_await has_entries_.wait();
        continue;
      }
      const std::vector<std::string> lines = next_batch();
      if (!co_await write_with_retries(lines)) co_return;
      for (std::size_t i = 0; i < lines.size(); ++i) {
        pending_bytes_ -= entries_.front().bytes;
        entries_.pop_front();
      }
      written_ += lines.size();
    }
  }

  runtime::Shard& home_;
  const AuditSettings settings_;
  const std::string source_;
  std::unique_ptr<AuditOutput> output_;

  // Shared by all shards.
  std::array<std::atomic<std::int64_t>, kAuditCategories> allowance_{};  // events left in this second
  std::array<std::atomic<std::uint64_t>, kAuditCategories> dropped_{};   // since the last report
  std::atomic<std::uint64_t> pending_bytes_ = 0;

  std::deque<Entry> entries_;
  std::uint64_t written_ = 0;           // also the sequence number of the last event that was written
  std::uint64_t last_drop_report_ = 0;  // its sequence number
  std::uint64_t reported_drops_ = 0;
  runtime::Event has_entries_;
  runtime::StopSource stopping_;
  runtime::Gate gate_;
};

Result<std::unique_ptr<AuditLog>> AuditLog::open(const PropertyMap& properties, const AuditEnvironment& environment) {
  DOHLE_ASSIGN(AuditSettings settings, read_audit_settings(properties));
  runtime::Shard& home = environment.shards.at(0);
  std::unique_ptr<AuditOutput> output;
  if (!settings.file.path.empty()) {
    DOHLE_ASSIGN(output, open_audit_file(environment.shards, settings.file));
  } else if (settings.topic.empty()) {
    return nullptr;
  } else if (!environment.open_topic) {
    return fail(Errc::kInvalidConfig, "audit.log.topic is not available in this program; use audit.log.file");
  } else {
    DOHLE_ASSIGN(output, environment.open_topic(home, {.name = settings.topic,
                                                       .key = environment.service + "/" + environment.instance,
                                                       .producer = settings_under(properties, kAuditProducerPrefix)}));
  }
  auto queue = std::make_shared<Queue>(home, std::move(settings), audit_source(environment), std::move(output));
  queue->start();
  return std::unique_ptr<AuditLog>(new AuditLog(std::move(queue)));
}

AuditLog::AuditLog(std::shared_ptr<Queue> queue) : queue_(std::move(queue)) {}
AuditLog::~AuditLog() = default;

bool AuditLog::records(AuditCategory category) const { return queue_->records(category); }

void AuditLog::record(const AuditEvent& event) {
  if (records(event.category)) queue_->record(event);
}

AuditCounts AuditLog::counts() const { return queue_->counts(); }
runtime::Task<void> AuditLog::flush() { return queue_->flush(); }
runtime::Task<void> AuditLog::stop() { return queue_->stop(); }

}  // namespace dohle::security
