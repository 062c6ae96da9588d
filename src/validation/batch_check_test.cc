#include "batch_check.h"

#include <random>
#include <set>
#include <string>
#include <vector>

#include <formats/schema_parser.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <records/builder.h>

#include "known_ids.h"

namespace dohle::validation {
namespace {

using records::CompressionType;
using security::SchemaRules;
using security::SchemaVerdict;
using ::testing::HasSubstr;
using namespace std::string_literals;

constexpr int kOrder = 1;        // under t-value and Order
constexpr int kKey = 2;          // under t-key
constexpr int kMessages = 3;     // under t-value, and its second message under t-B
constexpr int kOtherTopics = 4;  // exists, under other subjects
constexpr int kUnavailable = 5;

QueryResult query_registry(const SchemaQuery& query) {
  static const std::set<std::pair<int, std::string>> kVersions{
      {kOrder, "t-value"}, {kOrder, "Order"}, {kKey, "t-key"}, {kMessages, "t-value"}, {kMessages, "t-B"}};
  static const auto kAvro =
      registry::parse_schema("AVRO", R"({"type":"record","name":"Order","fields":[{"name":"note","type":"string"}]})");
  static const auto kProtobuf =
      registry::parse_schema("PROTOBUF", "syntax = 'proto3'; message A { int32 n = 1; } message B { string s = 1; }");
  const serde::SchemaTag tag{.id = query.id};
  const int id = tag.is_guid() ? query.id.back() : tag.number();
  if (id == kUnavailable) return fail(Errc::kTimedOut, "no response");
  const bool is_schema = query.kind == SchemaQuery::Kind::kSchema;
  if (is_schema ? id < 1 || id > kOtherTopics : !kVersions.contains({id, query.subject})) {
    return fail(Errc::kNotFound, "unknown");
  }
  return FoundSchema{is_schema ? (id == kMessages ? kProtobuf : kAvro).value() : nullptr};
}

struct TestRecord {
  std::optional<std::string> key;
  std::optional<std::string> value;
  std::vector<std::pair<std::string, std::string>> headers = {};
};

Slice batch_of(const std::vector<TestRecord>& all, CompressionType codec = CompressionType::kNone) {
  records::BuilderOptions options;
  options.compression.type = codec;
  records::BatchBuilder builder(options);
  const auto view = [](const std::optional<std::string>& text) {
    return text ? std::optional(as_bytes(*text)) : std::nullopt;
  };
  for (const TestRecord& record : all) {
    std::vector<records::Header> headers;
    headers.reserve(record.headers.size());
    for (const auto& [name, value] : record.headers) headers.push_back({name, as_bytes(value)});
    builder.append(0, view(record.key), view(record.value), headers);
  }
  return builder.build();
}

SchemaVerdict verdict_on(const Slice& batch, const SchemaRules& rules, std::uint64_t slice = 1000) {
  BatchCheck check("t", *records::BatchView::parse(batch.bytes()), rules, nullptr);
  std::set<SchemaQuery> queries;
  while (!check.is_done()) {
    check.advance(check.work() + slice, BatchCheck::Scope::kAll);
    if (const auto query = check.query()) {
      EXPECT_TRUE(queries.insert(*query).second);
      check.resolve(query_registry(*query));
    }
  }
  EXPECT_LE(queries.size(), kMaxQueriesPerBatch);
  return check.take_verdict();
}

std::vector<int> indexes_in(const SchemaVerdict& verdict) {
  std::vector<int> indexes;
  indexes.reserve(verdict.violations.size());
  for (const auto& violation : verdict.violations) indexes.push_back(violation.index);
  return indexes;
}

// A value, and what each kind of rule says about it.
struct ValueCase {
  TestRecord record;
  std::string valid_for;  // T, R and B for the strategies by topic, by record and by both
  bool decodes = true;
};

std::vector<ValueCase> value_cases() {
  const auto id = serde::id_prefix;
  const auto guid = [](int number) { return "\x01"s + std::string(15, 'g') + static_cast<char>(number); };
  const auto in_header = [](std::string value, std::string header) {
    return TestRecord{std::nullopt, std::move(value), {{"__value_schema_id", std::move(header)}}};
  };
  const std::string note = "\x10long one";
  return {{{std::nullopt, id(kOrder) + note}, "TR"},
          {{std::nullopt, id(kOrder) + note, {{"trace", "1"}}}, "TR"},
          {{std::nullopt, id(kOrder) + "\x7e short"}, "TR", false},
          {{std::nullopt, std::nullopt}, "TRB"},
          {{std::nullopt, ""}, ""},
          {{std::nullopt, "plain text"}, ""},
          {{std::nullopt, id(kOrder).substr(0, 4)}, ""},
          {{std::nullopt, id(kOtherTopics) + note}, ""},
          {{std::nullopt, id(kOrder + 256) + note}, ""},
          {{std::nullopt, id(kMessages) + "\x00\x08\x07"s}, "T"},
          {{std::nullopt, id(kMessages) + "\x02\x02\x0a\x01x"}, "TB"},
          {{std::nullopt, id(kMessages) + "\x02\x02\x08\x07"}, "TB", false},
          {in_header(note, guid(kOrder)), "TR"},
          {in_header(note, id(kOrder)), "TR"},
          {in_header(note, guid(kOtherTopics)), ""},
          {in_header(id(kOrder) + note, guid(kOtherTopics)), ""},
          {in_header(id(kOrder) + note, "malformed"), "TR"},
          {in_header("", guid(kMessages) + "\x02\x02"), "TB"},
          {in_header("\x08\x07", guid(kMessages)), "T"}};
}

class BatchCheckTest : public ::testing::Test {
 protected:
  struct Home final : BufferHome {
    void release_from_foreign(BufferBlock* block) override { release_now(block); }
  };
  void SetUp() override { BufferHome::set_current(&home_); }
  void TearDown() override { BufferHome::set_current(nullptr); }

 private:
  Home home_;
};

TEST_F(BatchCheckTest, FindsExactlyTheInvalidRecordsOfGeneratedBatches) {
  const std::vector<ValueCase> cases = value_cases();
  const std::array<std::pair<char, std::string_view>, 3> strategies{
      {{'T', "TopicNameStrategy"}, {'R', "RecordNameStrategy"}, {'B', "TopicRecordNameStrategy"}}};
  registry::SchemaCache cache(1 << 20);
  for (int id = 1; id <= kUnavailable; ++id) {
    for (const char* subject : {"t-key", "t-value"}) {
      const SchemaQuery query{SchemaQuery::Kind::kMembership, serde::id_prefix(id), subject};
      cache.store(query, query_registry(query), {});
    }
  }
  KnownIds known_ids;
  int fast_batches = 0;
  for (unsigned seed = 0; seed < 3000; ++seed) {
    std::mt19937 random(seed);
    const auto [letter, strategy] = strategies.at(random() % 3);
    const SchemaRules rules{random() % 2 == 0 ? "TopicNameStrategy" : "", strategy, random() % 3 == 0,
                            random() % 2 == 0};
    // Most records are alike, so that a single other one must defeat the comparison with the first.
    const std::size_t usual = random() % cases.size();
    std::vector<TestRecord> all(1 + random() % 12);
    std::vector<int> expected;
    for (std::size_t index = 0; index < all.size(); ++index) {
      const ValueCase& value = cases[random() % 8 == 0 ? random() % cases.size() : usual];
      const bool has_wrong_key = random() % 20 == 0;
      all[index] = value.record;
      if (random() % 10 != 0 || has_wrong_key) all[index].key = serde::id_prefix(has_wrong_key ? kOrder : kKey) + '\0';
      const bool is_valid = value.valid_for.contains(letter) && (value.decodes || !rules.checks_payload);
      if (!is_valid || (has_wrong_key && !rules.key_strategy.empty())) expected.push_back(static_cast<int>(index));
    }
    const auto codec = random() % 4 == 0 ? static_cast<CompressionType>(1 + random() % 4) : CompressionType::kNone;
    const SchemaVerdict verdict = verdict_on(batch_of(all, codec), rules, 1 + random() % 200);
    ASSERT_EQ(indexes_in(verdict), expected) << "seed " << seed;
    ASSERT_EQ(verdict.invalid_records, std::ssize(expected)) << "seed " << seed;
    ASSERT_EQ(verdict.unchecked_records, 0) << "seed " << seed;
    const Slice batch = batch_of(all, codec);
    if (!known_ids.cover("t", *records::BatchView::parse(batch.bytes()), rules, cache, {})) continue;
    ASSERT_TRUE(expected.empty()) << "seed " << seed;
    ++fast_batches;
  }
  EXPECT_GT(fast_batches, 20);
}

TEST_F(BatchCheckTest, ReadsOnlyTheFirstOfSimilarRecords) {
  const Slice batch = batch_of(std::vector(500, value_cases().front().record));
  BatchCheck check("t", *records::BatchView::parse(batch.bytes()), {.value_strategy = "TopicNameStrategy"}, nullptr);
  check.advance(1000, BatchCheck::Scope::kIds);
  check.resolve(FoundSchema{});
  check.advance(1000, BatchCheck::Scope::kIds);
  EXPECT_TRUE(check.is_done());
  EXPECT_LT(check.work(), 100U);
}

TEST_F(BatchCheckTest, LeavesPayloadsToTheThread) {
  const Slice batch = batch_of({{std::nullopt, serde::id_prefix(kOrder) + "\x7e"}});
  BatchCheck check("t", *records::BatchView::parse(batch.bytes()), {"", "TopicNameStrategy", true}, nullptr);
  for (int round = 0; round < 5; ++round) {
    check.advance(1000, BatchCheck::Scope::kIds);
    if (const auto query = check.query()) check.resolve(query_registry(*query));
  }
  EXPECT_FALSE(check.is_done());
  check.advance(1000, BatchCheck::Scope::kAll);
  EXPECT_EQ(check.take_verdict().violations.at(0).reason,
            "Invalid value: it does not match schema 1 of the subject t-value: note: the value ends too early");
}

TEST_F(BatchCheckTest, AnUnavailableSchemaIsNoViolation) {
  const TestRecord unknown{std::nullopt, serde::id_prefix(kUnavailable)};
  const Slice batch = batch_of({unknown, unknown, {std::nullopt, "text"}});
  const SchemaVerdict rejecting = verdict_on(batch, {.value_strategy = "TopicNameStrategy"});
  EXPECT_EQ(rejecting.invalid_records, 0);
  EXPECT_EQ(rejecting.unchecked_reason, "no response");
  const SchemaVerdict counting = verdict_on(batch, {.value_strategy = "TopicNameStrategy", .counts_only = true});
  EXPECT_EQ(counting.unchecked_records, 2);
  EXPECT_EQ(indexes_in(counting), std::vector{2});
}

TEST_F(BatchCheckTest, LimitsViolationsAndQueries) {
  std::vector<TestRecord> all(3000);
  for (int index = 0; TestRecord& record : all) record.value = serde::id_prefix(100 + index++);
  const Slice batch = batch_of(all);
  EXPECT_EQ(verdict_on(batch, {.value_strategy = "TopicNameStrategy"}).invalid_records, 100);
  const SchemaVerdict counted = verdict_on(batch, {.value_strategy = "TopicNameStrategy", .counts_only = true});
  EXPECT_EQ(counted.invalid_records, 3000);
  EXPECT_EQ(counted.violations.size(), kMaxListedViolations);
}

TEST_F(BatchCheckTest, RejectsWhatItCannotRead) {
  const TestRecord small = value_cases().front().record;
  const TestRecord large{std::nullopt, serde::id_prefix(kOrder) + std::string(5000, 'x')};
  const SchemaRules rules{.value_strategy = "TopicNameStrategy", .max_record_bytes = 1000};
  const SchemaVerdict verdict = verdict_on(batch_of({small, large}, CompressionType::kZstd), rules);
  ASSERT_EQ(indexes_in(verdict), std::vector{1});
  EXPECT_THAT(verdict.violations.front().reason, HasSubstr("too large to validate"));

  const Slice damaged = batch_of({small, small}, CompressionType::kGzip);
  damaged.mutable_bytes()[records::kBatchHeaderBytes] ^= 0xffU;
  EXPECT_EQ(indexes_in(verdict_on(damaged, rules)), std::vector{0});
}

}  // namespace
}  // namespace dohle::validation
