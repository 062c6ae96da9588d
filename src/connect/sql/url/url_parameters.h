// UrlParameters: typed access to the parameters of a JDBC URL. Records which ones were read, and the first error.
#pragma once

#include <cstdint>
#include <initializer_list>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include <base/result.h>

#include "sql/url/jdbc_url.h"

namespace dohle::connect {

class UrlParameters {
 public:
  // A parameter that affects data or security and is not implemented.
  struct Unsupported {
    std::string_view name;
    std::string_view accepted = {};  // the one value that has no effect
    std::string_view advice = {};
  };

  // Names match in any case. `url` must outlive this object.
  explicit UrlParameters(const JdbcUrl& url) : url_(url) {}

  // The last value. Nothing if the parameter is absent, or if its value is invalid, which finish() reports.
  [[nodiscard]] std::optional<std::string> text(std::string_view name);
  [[nodiscard]] std::optional<bool> flag(std::string_view name);
  [[nodiscard]] std::optional<std::int64_t> number(std::string_view name);  // 0 to INT32_MAX
  // The value in lower case with '-' for '_', which must be one of `allowed`.
  [[nodiscard]] std::optional<std::string> word(std::string_view name, std::initializer_list<std::string_view> allowed);

  void reject(std::string_view name, std::string_view why);
  void reject(const Error& error);
  void reject_unsupported(std::span<const Unsupported> parameters);
  // The same for parameters that have not been read, where each name is a prefix in lower case.
  void reject_unread(std::span<const Unsupported> prefixes);
  // The names that were not read, which have no effect. Fails with the first error, or if such a name concerns TLS.
  [[nodiscard]] Result<std::vector<std::string>> finish();

 private:
  const JdbcUrl& url_;
  std::set<std::string> read_;
  std::optional<Error> error_;
};

}  // namespace dohle::connect
