#include "config/misspelt_settings.h"

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include <base/ascii.h>
#include <base/edit_distance.h>
#include <fmt/format.h>
#include <fmt/ranges.h>

namespace dohle::broker::config {
namespace {

using NameWords = std::vector<std::string>;

// Namespaces of plug-ins and other distributions, and those whose unknown names the review of security options reports.
constexpr auto kForeignPrefixes =
    std::to_array<std::string_view>({"audit.log.", "config.providers.", "confluent.", "ldap.", "listener.name.",
                                     "metric.reporters.", "rlmm.config.", "rsm.config.", "sasl.", "ssl."});

// Real settings of something else that resemble one of a broker.
constexpr auto kForeignSettings = std::to_array<std::string_view>({
    // Clients and Connect.
    "compression.level",
    "errors.deadletterqueue.topic.name",
    "fetch.min.bytes",
    "metadata.max.idle.ms",
    "transaction.timeout.ms",
    // Earlier releases of Kafka.
    "log.delete.delay.ms",
    // Scripts of container images.
    "broker.ip",
    "node.ip",
});

constexpr auto kTimeUnits = std::to_array<std::string_view>(
    {"ms",      "millis", "milliseconds", "s",   "sec",  "secs", "second", "seconds", "min",    "mins", "minute",
     "minutes", "hour",   "hours",        "day", "days", "week", "weeks",  "month",   "months", "year", "years"});
constexpr auto kSizeUnits = std::to_array<std::string_view>({"byte", "bytes", "size", "kb", "mb", "gb", "tb"});

NameWords words_of_name(std::string_view name) {
  NameWords words(1);
  for (const char c : ascii_lower(name)) {
    if (c == '.' || c == '_' || c == '-') {
      words.emplace_back();
    } else {
      words.back() += c;
    }
  }
  std::erase(words, "");
  return words;
}

bool differs_only_in_unit(const NameWords& typed, const NameWords& known) {
  if (typed.size() != known.size() || !std::equal(typed.begin(), typed.end() - 1, known.begin())) return false;
  const auto has_both = [&](const auto& units) {
    return std::ranges::count(units, typed.back()) > 0 && std::ranges::count(units, known.back()) > 0;
  };
  return has_both(kTimeUnits) || has_both(kSizeUnits);
}

// Without its first word, a name is often that of a client's setting.
bool lacks_one_word(const NameWords& typed, const NameWords& known) {
  if (typed.size() < 2 || typed.size() + 1 != known.size() || typed.front() != known.front()) return false;
  const auto [rest, missing] = std::ranges::mismatch(typed, known);
  return std::equal(rest, typed.end(), missing + 1);
}

// The likeliest first.
enum class Mistake : std::uint8_t { kPunctuation, kOneLetter, kUnit, kWordOrder, kTwoLetters, kMissingWord, kNone };

Mistake mistake_between(const NameWords& typed, const NameWords& known) {
  constexpr std::size_t kMinLettersForTwoErrors = 12;
  const std::string typed_letters = fmt::format("{}", fmt::join(typed, ""));
  const std::string known_letters = fmt::format("{}", fmt::join(known, ""));
  const std::size_t errors =
      typed_letters.size() > known_letters.size() + 2 ? SIZE_MAX : edit_distance(typed_letters, known_letters);
  if (errors <= 1) return errors == 0 ? Mistake::kPunctuation : Mistake::kOneLetter;
  if (differs_only_in_unit(typed, known)) return Mistake::kUnit;
  if (std::ranges::is_permutation(typed, known)) return Mistake::kWordOrder;
  // Two swapped letters count as two errors.
  if (errors == 2 &&
      (known_letters.size() >= kMinLettersForTwoErrors || std::ranges::is_permutation(typed_letters, known_letters))) {
    return Mistake::kTwoLetters;
  }
  return lacks_one_word(typed, known) ? Mistake::kMissingWord : Mistake::kNone;
}

// Each name by which users may mean a server setting, with that setting.
const std::vector<std::pair<NameWords, std::string_view>>& names_for_server_settings() {
  static const auto names = [] {
    std::vector<std::pair<NameWords, std::string_view>> out;
    // First, so that of equally close names the one in milliseconds is suggested, which overrides the others.
    for (const Setting& setting : settings(Table::kTopic)) {
      if (setting.synonyms.empty()) continue;
      const std::string_view of_server = setting.synonyms.front().name;
      out.emplace_back(words_of_name(setting.name), of_server);
      out.emplace_back(words_of_name(fmt::format("log.{}", setting.name)), of_server);
    }
    for (const Setting& setting : settings(Table::kServer)) out.emplace_back(words_of_name(setting.name), setting.name);
    return out;
  }();
  return names;
}

}  // namespace

std::string_view intended_setting(std::string_view key) {
  const auto is_prefix = [key](std::string_view prefix) { return key.starts_with(prefix); };
  if (find_setting(Table::kServer, key) != nullptr || std::ranges::any_of(kForeignPrefixes, is_prefix) ||
      std::ranges::count(kForeignSettings, key) > 0) {
    return {};
  }
  const NameWords typed = words_of_name(key);
  std::string_view intended;
  Mistake likeliest = Mistake::kNone;
  for (const auto& [known, setting] : names_for_server_settings()) {
    const Mistake mistake = mistake_between(typed, known);
    if (mistake >= likeliest) continue;
    likeliest = mistake;
    intended = setting;
  }
  return intended;
}

Result<> check_spelling(const Values& server, std::string_view key, std::string_view text) {
  const Setting* intended = find_setting(Table::kServer, intended_setting(key));
  if (intended == nullptr || intended->effect != Effect::kWorks || trim(text).empty()) return {};
  // The node already does what the entry asks for. Only -1 means the same in every unit.
  const NameWords typed = words_of_name(key);
  const NameWords known = words_of_name(intended->name);
  const bool has_other_unit = typed.back() != known.back() && differs_only_in_unit({typed.back()}, {known.back()});
  const auto value = parse_value(*intended, text);
  if (value && *value == server.get(intended->name) && (!has_other_unit || trim(text) == "-1")) return {};
  return fail(Errc::kInvalidConfig,
              fmt::format("{} is not a setting of a node, and would be ignored; did you mean {}? Correct or remove it",
                          key, intended->name));
}

}  // namespace dohle::broker::config
