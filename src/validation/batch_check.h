// BatchCheck: decides which records of a batch violate a topic's rules. No I/O; any thread, one at a time.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <records/reader.h>
#include <security/record_validator.h>
#include <serde/schema_tag.h>
#include <serde/subject_name.h>

#include "schema_query.h"

namespace dohle::validation {

inline constexpr std::size_t kMaxListedViolations = 100;
inline constexpr std::size_t kMaxQueriesPerBatch = 1000;

class BatchCheck {
 public:
  enum class Scope : std::uint8_t { kIds, kAll };
  // The result of a query if it is known without a lookup, or null.
  using FindCached = std::function<const QueryResult*(const SchemaQuery&)>;

  // `topic`, the bytes of `batch` and `decompressor`, which may be null, must outlive the object.
  BatchCheck(std::string_view topic, const records::BatchView& batch, const security::SchemaRules& rules,
             records::Decompressor* decompressor);

  // Continues until there is a verdict, a query, or work() has reached `work_limit`. With kIds it also stops before a
  // payload.
  void advance(std::uint64_t work_limit, Scope scope, const FindCached& cached = {});
  // The bytes read so far, and their equivalent for other work.
  [[nodiscard]] std::uint64_t work() const { return work_; }
  [[nodiscard]] bool is_done() const { return is_done_; }

  // Must be resolved before the next advance(). No query occurs twice.
  [[nodiscard]] const std::optional<SchemaQuery>& query() const { return query_; }
  void resolve(QueryResult result);
  [[nodiscard]] bool has_failed_query() const { return has_failed_query_; }

  [[nodiscard]] security::SchemaVerdict take_verdict() { return std::move(verdict_); }

 private:
  // A way to name a schema that is allowed in this batch.
  struct Accepted {
    std::string header;
    std::string prefix;  // of the key or value
    std::string subject;
    const registry::ParsedSchema* schema = nullptr;
  };
  // The keys, or the values.
  struct Part {
    serde::RecordPart name;
    std::optional<serde::SubjectNameStrategy> strategy;  // none: not validated
    std::vector<Accepted> accepted = {};
    // Of the current record. `match` is null if there is nothing to validate.
    Bytes field = {};
    Bytes header = {};
    const Accepted* match = nullptr;
  };

  bool read_record();
  Result<> check_id(Part& part, const FindCached& cached);
  Result<Accepted> accept_id(const Part& part, const FindCached& cached);
  Result<const registry::ParsedSchema*> result_of(SchemaQuery query, const FindCached& cached);
  Result<> check_payload(const Part& part);
  [[nodiscard]] bool are_all_like_current_record() const;
  void report(const Error& error, std::string_view what);

  std::string_view topic_;
  records::BatchView batch_;
  bool checks_payload_;
  bool counts_only_;
  std::array<Part, 2> parts_;
  records::RecordReader reader_;
  std::int32_t index_ = 0;  // of the current record
  bool has_record_ = false;
  bool is_done_ = false;
  bool has_failed_query_ = false;
  std::uint64_t work_ = 0;
  std::uint64_t record_bytes_ = 0;
  std::size_t steps_left_;
  std::optional<SchemaQuery> query_;
  std::map<SchemaQuery, QueryResult> results_;
  security::SchemaVerdict verdict_;
};

}  // namespace dohle::validation
