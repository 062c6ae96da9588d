// TimestampRouter: a record's topic by its name and the record's time, as one for each day.
#include "data/simple_date_format.h"
#include "data/text_syntax.h"
#include "transforms/transforms.h"

namespace dohle::connect {
namespace {

class TimestampRouter final : public Transform {
 public:
  Result<> configure(const Config& config) {
    topic_format_ = config.text("topic.format");
    DOHLE_ASSIGN(timestamp_format_, SimpleDateFormat::make(config.text("timestamp.format")));
    return {};
  }
  Result<std::optional<Record>> apply(Record record) override {
    if (!record.timestamp_ms) return fail(Errc::kMalformed, "the record has no timestamp");
    const std::string time = timestamp_format_.format(*record.timestamp_ms);
    record.topic = with_replaced(with_replaced(topic_format_, "${topic}", record.topic), "${timestamp}", time);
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
