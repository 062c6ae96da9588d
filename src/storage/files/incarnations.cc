#include <storage/incarnations.h>

#include <algorithm>
#include <charconv>

#include <fmt/format.h>

namespace dohle::storage {

std::string format_incarnations(const Incarnations& incarnations) {
  std::string out = fmt::format("0 {} {:d}", incarnations.broker_epoch, incarnations.has_lost_records);
  for (const Uuid& id : incarnations.ids) out += " " + id.to_string();
  return out + "\n";
}

Result<Incarnations> parse_incarnations(std::string_view text) {
  const auto malformed = [] { return fail(Errc::kMalformed, "it is not a list of incarnations"); };
  if (!text.starts_with("0 ") || !text.ends_with('\n')) return malformed();
  text = text.substr(2, text.size() - 3);
  const auto next_word = [&text] {
    const std::string_view word = text.substr(0, text.find(' '));
    text.remove_prefix(std::min(word.size() + 1, text.size()));
    return word;
  };
  Incarnations out;
  const std::string_view epoch = next_word();
  const auto [end, error] = std::from_chars(epoch.begin(), epoch.end(), out.broker_epoch);
  const std::string_view flag = next_word();
  if (error != std::errc{} || end != epoch.end() || (flag != "0" && flag != "1")) return malformed();
  out.has_lost_records = flag == "1";
  while (!text.empty()) {
    const auto id = Uuid::parse(next_word());
    if (!id) return malformed();
    out.ids.push_back(*id);
  }
  return out;
}

}  // namespace dohle::storage
