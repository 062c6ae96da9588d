// RegexRouter: a record goes to the topic that an expression makes of its topic's name.
#include <base/java_regex.h>

#include "transforms/transforms.h"

namespace dohle::connect {
namespace {

class RegexRouter final : public Transform {
 public:
  Result<> configure(const Config& config) {
    DOHLE_ASSIGN(regex_, JavaRegex::compile(config.text("regex")));
    replacement_ = config.text("replacement");
    return {};
  }
  Result<std::optional<Record>> apply(Record record) override {
    if (record.topic != last_) {
      DOHLE_ASSIGN(const auto replaced, regex_.replace_if_matches(record.topic, replacement_));
      last_ = record.topic;
      instead_ = replaced.value_or(record.topic);
    }
    record.topic = instead_;
    return record;
  }

 private:
  JavaRegex regex_;
  std::string replacement_;
  // Mostly the next record has the same topic.
  std::string last_;
  std::string instead_;
};

}  // namespace

TransformPlugin regex_router() {
  const ConfigKeys keys{{.name = "regex", .about = "An expression that the whole name of a topic matches."},
                        {.name = "replacement", .about = "The replacement topic; $1 is the first capture group."}};
  return kafka_plugin<make_configured<RegexRouter>>("RegexRouter", keys);
}

}  // namespace dohle::connect
