#include <security/audit_log.h>

#include <algorithm>
#include <array>
#include <chrono>
#include <random>
#include <string>
#include <utility>
#include <vector>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <runtime/memory/memory_shards.h>

#include "audit/audit_format.h"

namespace dohle::security {
namespace {

using std::chrono::seconds;

class AuditLogTest : public testing::Test {
 protected:
  Result<> open(PropertyMap settings = {}) {
    const auto scope = shards_.enter(0);
    settings.try_emplace("audit.log.file", "/logs/audit");
    DOHLE_ASSIGN(log_, AuditLog::open(settings, {shards_, "broker", "1", {}}));
    return {};
  }

  void record(std::size_t shard, AuditCategory category, const std::string& name) {
    const auto scope = shards_.enter(shard);
    log_->record({.category = category,
                  .action = "Test",
                  .outcome = category == AuditCategory::kChange ? AuditOutcome::kSuccess : AuditOutcome::kDenied,
                  .caller = {"User:a", "10.0.0.1"},
                  .resource_type = "TOPIC",
                  .resource_name = name});
  }

  static runtime::Task<void> stop_log(AuditLog* log, bool* is_stopped) {
    co_await log->stop();
    *is_stopped = true;
  }

  void stop() {
    bool is_stopped = false;
    shards_.run_until_idle();
    {
      const auto scope = shards_.enter(0);
      runtime::spawn(stop_log(log_.get(), &is_stopped));
    }
    shards_.run_until([&] { return is_stopped; });
  }

  // Of the rotated files too, oldest first. A line that is not JSON is null.
  std::vector<Json> events() {
    std::vector<Json> out;
    for (int number = 1000; number >= 0; --number) {
      const std::string text = shards_.files()
                                   .durable_content("/logs/audit" + (number == 0 ? "" : "." + std::to_string(number)))
                                   .value_or("");
      for (std::size_t at = 0; at < text.size(); at = text.find('\n', at) + 1) {
        out.push_back(parse_json(text.substr(at, text.find('\n', at) - at)).value_or(Json()));
      }
    }
    return out;
  }

  // Those that were written, and those that were counted as dropped.
  std::pair<std::int64_t, std::int64_t> count(const std::string& category) {
    std::pair<std::int64_t, std::int64_t> out;
    for (const Json& event : events()) {
      if (event.text_of("category") == category) ++out.first;
      if (event.text_of("action") == "EventsDropped") out.second += event.find("details")->integer_of(category, 0);
    }
    return out;
  }

  void fail_disk(runtime::FileOperation operation) { shards_.files().inject({.operation = operation}); }

  runtime::MemoryShards shards_{4};
  std::unique_ptr<AuditLog> log_;
};

TEST_F(AuditLogTest, IsOffByDefaultAndRejectsBadSettings) {
  ASSERT_TRUE(open({{"audit.log.file", ""}}));
  EXPECT_EQ(log_, nullptr);
  for (const auto& [key, value] : PropertyMap{{"audit.log.fiel", "/x"},
                                              {"audit.log.topic", "both"},
                                              {"audit.log.categories", "login,changes"},
                                              {"audit.log.buffer.bytes", "0"}}) {
    const Result<> opened = open({{key, value}});
    ASSERT_FALSE(opened) << key;
    EXPECT_THAT(opened.error().message, testing::HasSubstr(key));
  }
}

TEST_F(AuditLogTest, EveryEventIsWrittenOrCountedWhileTheDiskFails) {
  ASSERT_TRUE(open({{"audit.log.buffer.bytes", "8192"},
                    {"audit.log.max.events.per.second", "20"},
                    {"audit.log.file.max.bytes", "20000"},
                    {"audit.log.file.count", "1000"}}));
  std::mt19937 random(7);
  std::array<std::int64_t, 2> recorded{};
  for (int step = 0; step < 3000; ++step) {
    const bool is_change = random() % 3 == 0;
    record(random() % 4, is_change ? AuditCategory::kChange : AuditCategory::kDenial, std::to_string(step));
    ++recorded[is_change ? 1 : 0];
    if (random() % 10 == 0) shards_.advance(std::chrono::milliseconds(random() % 400));
    if (random() % 150 == 0)
      fail_disk(random() % 2 == 0 ? runtime::FileOperation::kWrite : runtime::FileOperation::kRename);
    if (random() % 100 == 0) shards_.files().clear_faults();
  }
  shards_.files().clear_faults();
  stop();
  const auto [denials, dropped_denials] = count("denial");
  const auto [changes, dropped_changes] = count("change");
  EXPECT_EQ(denials + dropped_denials, recorded[0]);
  EXPECT_EQ(changes + dropped_changes, recorded[1]);
  EXPECT_GT(std::min({denials, dropped_denials, changes, dropped_changes}), 0);
  EXPECT_EQ(log_->counts().dropped, dropped_denials + dropped_changes);
  const auto all = events();
  ASSERT_FALSE(all.empty());
  for (std::size_t i = 0; i < all.size(); ++i) ASSERT_EQ(all[i].integer_of("sequence", 0), i + 1);
  EXPECT_EQ(all.front().text_of("action"), "LogStarted");
  EXPECT_EQ(all.back().text_of("action"), "LogStopped");
}

TEST_F(AuditLogTest, AFloodOfDenialsDoesNotDisplaceAChange) {
  ASSERT_TRUE(open({{"audit.log.buffer.bytes", "8192"}}));
  fail_disk(runtime::FileOperation::kWrite);
  for (int i = 0; i < 5000; ++i) record(1, AuditCategory::kDenial, "t");
  record(2, AuditCategory::kChange, "t");
  shards_.advance(seconds(100));
  EXPECT_LE(log_->counts().pending_bytes, 8192);
  shards_.files().clear_faults();
  stop();
  EXPECT_THAT(count("change"), testing::Pair(1, 0));
}

TEST_F(AuditLogTest, StopsWithoutAMarkerIfItCannotWrite) {
  ASSERT_TRUE(open());
  shards_.advance(seconds(1));
  fail_disk(runtime::FileOperation::kWrite);
  record(0, AuditCategory::kChange, "t");
  const auto before = shards_.clock().now();
  stop();
  EXPECT_LT(shards_.clock().now() - before, seconds(3));
  ASSERT_EQ(events().size(), 1);
}

TEST_F(AuditLogTest, ContinuesAfterATornLineAndKeepsTheConfiguredFiles) {
  ASSERT_TRUE(shards_.files().create_directories("/logs"));
  ASSERT_TRUE(shards_.files().sync_directory("/"));
  ASSERT_TRUE(runtime::write_file_atomically(shards_.files(), "/logs/audit", "{\"torn"));
  ASSERT_TRUE(
      open({{"audit.log.file.max.bytes", "1000"}, {"audit.log.file.count", "2"}, {"audit.log.categories", "change"}}));
  record(0, AuditCategory::kDenial, "not wanted");
  shards_.advance(seconds(1));
  ASSERT_EQ(events().size(), 2);
  EXPECT_EQ(events()[1].text_of("action"), "LogStarted");
  for (int i = 0; i < 30; ++i) {
    record(0, AuditCategory::kChange, "t");
    shards_.advance(seconds(1));
  }
  stop();
  EXPECT_TRUE(shards_.files().exists("/logs/audit.2"));
  EXPECT_FALSE(shards_.files().exists("/logs/audit.3"));
}

TEST_F(AuditLogTest, RoutineEventsDoNotRotateAChangeOrAResetAway) {
  ASSERT_TRUE(open({{"audit.log.file.max.bytes", "2000"}, {"audit.log.file.count", "1"}}));
  const auto commit = [this](std::string_view client, int offset) {
    const auto scope = shards_.enter(0);
    log_->record({.category = AuditCategory::kOffset,
                  .action = "OffsetCommit",
                  .caller = {.principal = "User:a", .address = "10.0.0.1", .client_id = client},
                  .details = Json::object({{"partitions", Json::array({Json::object({{"offset", offset}})})}})});
  };
  record(0, AuditCategory::kChange, "ledger");
  for (int second = 0; second < 200; ++second) {
    commit("consumer", second);
    if (second % 100 == 0) commit("reset", second);
    record(1, AuditCategory::kDenial, R"("category":"change","outcome":"success")");
    shards_.advance(seconds(1));
  }
  stop();
  EXPECT_EQ(count("change").first, 0);
  const std::string kept = shards_.files().durable_content("/logs/audit.changes").value_or("");
  EXPECT_THAT(kept, testing::HasSubstr("ledger"));
  EXPECT_EQ(std::ranges::count(kept, '\n'), 4) << "the change, two resets and the consumer's first commit: " << kept;
}

TEST(AuditFormat, AnyBytesGiveOneBoundedLineOfJson) {
  std::mt19937 random(1);
  for (int round = 0; round < 300; ++round) {
    std::string text(random() % 3000, '\0');
    for (char& c : text) c = static_cast<char>(random() % 2 == 0 ? random() : 0x80 | random());
    const Json details = Json::object({{text, Json::array(std::vector<Json>(round % 40, text))}});
    const std::string line = audit_line(0, R"("service":"s")", 1, audit_members({.action = text, .details = details}));
    ASSERT_TRUE(parse_json(line)) << round;
    ASSERT_FALSE(line.contains('\n'));
    ASSERT_LT(line.size(), kMaxAuditDetailsBytes + 8 * kMaxAuditTextBytes);
  }
  const std::string name = "Zoë \"\\\n\xE2\x80\xA8 \xF0\x9F\x90\xA6";
  const Json event =
      parse_json(audit_line(951'782'400'007, R"("service":"s")", 1, audit_members({.action = name}))).value();
  EXPECT_EQ(event.text_of("action"), name);
  EXPECT_EQ(event.text_of("time"), "2000-02-29T00:00:00.007Z");
}

}  // namespace
}  // namespace dohle::security
