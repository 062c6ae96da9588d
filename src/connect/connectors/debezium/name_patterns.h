// NamePatterns: expressions for names of tables and columns, as Debezium's settings have them.
#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <base/java_regex.h>
#include <base/result.h>
#include <connect/config.h>

namespace dohle::connect::debezium {

// "public.items,other\..*": expressions that match whole names, in whatever case.
class NamePatterns {
 public:
  [[nodiscard]] static Result<NamePatterns> parse(std::string_view list);
  // Of a setting, which kInvalidConfig names.
  [[nodiscard]] static Result<NamePatterns> of(const Config& config, const std::string& key);
  [[nodiscard]] bool is_empty() const { return patterns_.empty(); }
  // The first that matches.
  [[nodiscard]] std::optional<std::size_t> find(const std::string& name) const;
  // Those that are plain names, without any sign of an expression.
  [[nodiscard]] std::vector<std::string> plain_names() const;
  // The first expression that stands for one name, perhaps with escapes, and matches none of `names`; or empty.
  [[nodiscard]] std::string first_missing(const std::vector<std::string>& names) const;

 private:
  std::vector<std::pair<std::string, JavaRegex>> patterns_;
};

// An include list and an exclude list, of which at most one is set. Without either, it includes every name.
struct NameFilter {
  NamePatterns include;
  NamePatterns exclude;

  // kInvalidConfig names the setting.
  [[nodiscard]] static Result<NameFilter> of(const Config& config, const std::string& include_key,
                                             const std::string& exclude_key);
  [[nodiscard]] bool includes(const std::string& name) const {
    return include.is_empty() ? !exclude.find(name) : include.find(name).has_value();
  }
};

// "a,b\,c" as {"a", "b,c"}, without blanks around them.
[[nodiscard]] std::vector<std::string> split_escaped(std::string_view text, char at, char escape = '\\');

}  // namespace dohle::connect::debezium
