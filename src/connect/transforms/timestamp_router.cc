// TimestampRouter: a record's topic by its name and the record's time, as one for each day.
#include "data/simple_date_format.h"
#include "transforms/transforms.h"

namespace dohle::connect {
namespace {

void replace_all(std::string& in, std::string_view what, std::string_view with) {
  for (std::size_t at = in.find(what); at != std::string::npos; at = in.find(what, at + with.size())) {
    in.replace(at, what.size(), with);
  }
}

class TimestampRouter final : public Transform {
 public:
  Result<> configure(const Config& config) {
    topic_format_ = config.text("topic.format");
    DOHLE_ASSIGN(timestamp_format_, SimpleDateFormat::make(config.text("timestamp.format")));
    return {};
  }
  Result<std::optional<Record>> apply(Record record) override {
    if (!record.timestamp_ms) return fail(Errc::kMalformed, "the record has no timestamp");
    std::string topic = topic_format_;
    replace_all(topic, "${topic}", record.topic);
    replace_all(topic, "${timestamp}", timestamp_format_.format(*record.timestamp_ms));
    record.topic = std::move(topic);
    return record;
  }

 private:
  std::string topic_format_;
  SimpleDateFormat timestamp_format_;
};

}  // namespace

TransformPlugin timestamp_router() {
  const ConfigKeys keys{{.name = "topic.format", .otherwise = "${topic}-${timestamp}", .about = "The new topic."},
                        {.name = "timestamp.format", .otherwise = "yyyyMMdd", .about = "A SimpleDateFormat pattern."}};
  return kafka_plugin<make_configured<TimestampRouter>>("TimestampRouter", keys);
}

}  // namespace dohle::connect
