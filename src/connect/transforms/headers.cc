// DropHeaders and InsertHeader: a record's headers, whatever its key and value are.
#include <algorithm>

#include "data/text_values.h"
#include "transforms/transforms.h"

namespace dohle::connect {
namespace {

class DropHeaders final : public Transform {
 public:
  Result<> configure(const Config& config) {
    names_ = config.list("headers");
    return {};
  }
  Result<std::optional<Record>> apply(Record record) override {
    std::erase_if(record.headers,
                  [&](const Header& header) { return std::ranges::find(names_, header.name) != names_.end(); });
    return record;
  }

 private:
  std::vector<std::string> names_;
};

class InsertHeader final : public Transform {
 public:
  Result<> configure(const Config& config) {
    header_ = {config.text("header"), parse_text_value(config.text("value.literal"))};
    return {};
  }
  Result<std::optional<Record>> apply(Record record) override {
    record.headers.push_back(header_);
    return record;
  }

 private:
  Header header_;
};

}  // namespace

TransformPlugin drop_headers() {
  const ConfigKeys keys{{.name = "headers", .type = KeyType::kList, .about = "The names of the fields."}};
  return kafka_plugin<make_configured<DropHeaders>>("DropHeaders", keys);
}
TransformPlugin insert_header() {
  const ConfigKeys keys{{.name = "header", .about = "The field's name."},
                        {.name = "value.literal", .about = "Its value: a text, number, list ..."}};
  return kafka_plugin<make_configured<InsertHeader>>("InsertHeader", keys);
}

}  // namespace dohle::connect
