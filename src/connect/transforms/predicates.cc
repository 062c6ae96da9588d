#include "transforms/predicates.h"

#include <algorithm>
#include <utility>

#include <base/java_regex.h>

namespace dohle::connect {
namespace {

class HasHeaderKey final : public Predicate {
 public:
  explicit HasHeaderKey(std::string name) : name_(std::move(name)) {}
  Result<bool> test(const Record& record) override {
    return std::ranges::find(record.headers, name_, &Header::name) != record.headers.end();
  }

 private:
  std::string name_;
};

class RecordIsTombstone final : public Predicate {
 public:
  Result<bool> test(const Record& record) override { return record.value.value.is_null(); }
};

class TopicNameMatches final : public Predicate {
 public:
  explicit TopicNameMatches(JavaRegex regex) : regex_(std::move(regex)) {}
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

const ConfigKeys& no_keys() {
  static const ConfigKeys kKeys;
  return kKeys;
}
const ConfigKeys& header_keys() {
  static const ConfigKeys kKeys{{.name = "name", .about = "The header's name."}};
  return kKeys;
}
const ConfigKeys& topic_keys() {
  static const ConfigKeys kKeys{{.name = "pattern", .about = "An expression that the whole name of a topic matches."}};
  return kKeys;
}

}  // namespace

PredicatePlugin has_header_key() {
  return {.class_name = "org.apache.kafka.connect.transforms.predicates.HasHeaderKey",
          .keys = header_keys,
          .make = [](const Config& config) -> Result<std::unique_ptr<Predicate>> {
            return std::make_unique<HasHeaderKey>(config.text("name"));
          }};
}

PredicatePlugin record_is_tombstone() {
  return {.class_name = "org.apache.kafka.connect.transforms.predicates.RecordIsTombstone",
          .keys = no_keys,
          .make = [](const Config&) -> Result<std::unique_ptr<Predicate>> {
            return std::make_unique<RecordIsTombstone>();
          }};
}

PredicatePlugin topic_name_matches() {
  return {.class_name = "org.apache.kafka.connect.transforms.predicates.TopicNameMatches",
          .keys = topic_keys,
          .make = [](const Config& config) -> Result<std::unique_ptr<Predicate>> {
            DOHLE_ASSIGN(JavaRegex regex, JavaRegex::compile(config.text("pattern")));
            return std::make_unique<TopicNameMatches>(std::move(regex));
          }};
}

}  // namespace dohle::connect
