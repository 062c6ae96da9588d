#include "rest/source_offsets.h"

#include <algorithm>
#include <array>

#include <fmt/format.h>

namespace dohle::connect {
namespace {

// A partition that one text names, and an offset of one number.
struct Form {
  std::string_view class_name;
  std::string_view partition;
  std::string_view offset;
};
constexpr std::array kForms{Form{"org.apache.kafka.connect.file.FileStreamSourceConnector", "filename", "position"}};

}  // namespace

Result<> check_source_offsets(std::string_view class_name, const std::vector<std::pair<Value, Value>>& offsets) {
  const auto form = std::ranges::find(kForms, class_name, &Form::class_name);
  if (form == kForms.end()) return {};
  for (const auto& [partition, offset] : offsets) {
    if (offset.is_null()) continue;
    if (partition.text_at(form->partition).empty())
      return fail(Errc::kMalformed, fmt::format("\"partition\" of this connector must have \"{}\"", form->partition));
    const Value* place = offset.find(form->offset);
    const auto* number = place == nullptr ? nullptr : place->as<std::int64_t>();
    if (number == nullptr || *number < 0) {
      return fail(Errc::kMalformed,
                  fmt::format("\"offset\" of this connector must have \"{}\", a non-negative integer", form->offset));
    }
  }
  return {};
}

}  // namespace dohle::connect
