// PathFormat: the Joda-Time patterns of the setting path.format, such as 'year'=YYYY/'month'=MM. No I/O.
//
// They differ from SimpleDateFormat's: Y is the calendar year, and weeks are those of ISO 8601.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include <base/result.h>

#include "data/simple_date_format.h"

namespace dohle::connect {

class PathFormat {
 public:
  // kInvalidConfig names a letter that is not supported.
  [[nodiscard]] static Result<PathFormat> make(std::string_view pattern);
  // `local_ms` is a local time in milliseconds since 1970, in the years 1 to 9999.
  [[nodiscard]] std::string format(std::int64_t local_ms) const;
  // Whether it has names of months or days, which are English.
  [[nodiscard]] bool has_names() const;

 private:
  DatePattern pattern_;
};

}  // namespace dohle::connect
