#include "sql/types/timestamp_form.h"

#include <algorithm>

#include <fmt/format.h>

#include "sql/types/column_types.h"

namespace dohle::connect {

const std::vector<std::string_view>& timestamp_forms() {
  static const std::vector<std::string_view> kNames{"connect_logical",
                                                    "micros_long",
                                                    "nanos_long",
                                                    "micros_string",
                                                    "nanos_string",
                                                    "nanos_iso_datetime_string",
                                                    "micros_iso_datetime_string"};
  return kNames;
}

TimestampForm timestamp_form(std::string_view name) {
  const auto& names = timestamp_forms();
  const auto at = std::ranges::find(names, name);
  return at == names.end() ? TimestampForm::kLogical : static_cast<TimestampForm>(at - names.begin());
}

SchemaRef schema_of(TimestampForm form, bool optional) {
  if (form == TimestampForm::kLogical) return logical_schema(kTimestamp, optional);
  const bool is_number = form == TimestampForm::kMicrosLong || form == TimestampForm::kNanosLong;
  return schema_of(is_number ? Type::kInt64 : Type::kString, optional);
}

Result<Value> value_of(TimestampForm form, std::int64_t moment, const TimeZone& zone, std::int64_t nanos) {
  switch (form) {
    case TimestampForm::kMicrosLong:
      return moment;
    case TimestampForm::kNanosLong:
      if (moment <= (INT64_MAX - nanos) / 1000 && moment >= INT64_MIN / 1000) return moment * 1000 + nanos;
      return fail(Errc::kMalformed, "nanoseconds in 64 bits only cover the years 1678 to 2262");
    case TimestampForm::kMicrosString:
      return std::to_string(moment);
    case TimestampForm::kNanosString:
      return fmt::format("{}", __int128_t{moment} * 1000 + nanos);
    case TimestampForm::kIsoString:
    case TimestampForm::kMicrosIsoString: {
      std::string out = timestamp_text(zone.local_of(moment)) + (form == TimestampForm::kIsoString ? fmt::format("{:03}", nanos) : "");
      std::ranges::replace(out, ' ', 'T');
      return out;
    }
    case TimestampForm::kLogical:
      break;
  }
  return ms_of(moment);
}

}  // namespace dohle::connect
