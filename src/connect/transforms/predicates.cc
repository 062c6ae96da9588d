#include "transforms/predicates.h"

#include <algorithm>
#include <utility>

#include <base/java_regex.h>

#include "transforms/transforms.h"

namespace dohle::connect {
namespace {

class HasHeaderKey final : public Predicate {
 public:
  Result<> configure(const Config& config) {
    name_ = config.text("name");
    return {};
  }
  Result<bool> test(const Record& record) override {
    return std::ranges::find(record.headers, name_, &Header::name) != record.headers.end();
  }

 private:
  std::string name_;
};

class RecordIsTombstone final : public Predicate {
 public:
  Result<> configure(const Config& /*config*/) { return {}; }
  Result<bool> test(const Record& record) override { return record.value.value.is_null(); }
};

class TopicNameMatches final : public Predicate {
 public:
  Result<> configure(const Config& config) {
    DOHLE_ASSIGN(regex_, JavaRegex::compile(config.text("pattern")));
    return {};
  }
  Result<bool> test(const Record& record) override {
    if (record.topic != last_) {
      DOHLE_ASSIGN(matches_, regex_.matches(record.topic));
      last_ = record.topic;
    }
    return matches_;
  }

 private:
  JavaRegex regex_;
  std::string last_;  // mostly the next record has the same topic
  bool matches_ = false;
};

template <typename T>
PredicatePlugin predicate_plugin(const std::string& name, const ConfigKeys& keys) {
  return kafka_plugin<make_configured<T, Predicate>, PredicatePlugin>("predicates." + name, keys);
}

}  // namespace

PredicatePlugin has_header_key() {
  return predicate_plugin<HasHeaderKey>("HasHeaderKey", {{.name = "name", .about = "The header's name."}});
}

PredicatePlugin record_is_tombstone() { return predicate_plugin<RecordIsTombstone>("RecordIsTombstone", {}); }

PredicatePlugin topic_name_matches() {
  return predicate_plugin<TopicNameMatches>(
      "TopicNameMatches", {{.name = "pattern", .about = "An expression that the whole name of a topic matches."}});
}

}  // namespace dohle::connect
