#include "connectors/mysql/binlog/gtid_set.h"

#include <algorithm>
#include <charconv>
#include <iterator>
#include <vector>

#include <base/ascii.h>
#include <base/hex.h>
#include <fmt/format.h>

#include "connectors/debezium/name_patterns.h"
#include "connectors/mysql/binlog/byte_cursor.h"

namespace dohle::connect::debezium::mysql {
namespace {

// "1-5" as {1, 5}; empty when a part is not a number.
std::vector<std::uint64_t> dashed_numbers(std::string_view text) {
  std::vector<std::uint64_t> out;
  for (const std::string& part : split_escaped(text, '-')) {
    const auto [end, error] = std::from_chars(part.data(), part.data() + part.size(), out.emplace_back());
    if (error != std::errc() || end != part.data() + part.size()) return {};
  }
  return out;
}

// Empty when the text is not a UUID.
std::string uuid_bytes(std::string text) {
  std::erase(text, '-');
  return text.size() == 32 ? hex_decode(text).value_or("") : "";
}

}  // namespace

std::string Gtid::text() const {
  return server_id ? fmt::format("{}-{}-{}", source, *server_id, number) : fmt::format("{}:{}", source, number);
}

std::optional<GtidSet> GtidSet::parse(std::string_view text) {
  GtidSet out;
  for (const std::string& entry : split_escaped(text, ',')) {
    if (!out.add_text(entry)) return std::nullopt;
  }
  return out;
}

std::optional<GtidSet> GtidSet::decode(std::string_view bytes) {
  ByteCursor in(bytes);
  GtidSet out;
  // The format with tags has its version in the top byte of the count.
  const std::uint64_t sources = in.number(8);
  if (sources > bytes.size()) return std::nullopt;
  for (std::uint64_t source = 0; source < sources && in.ok(); ++source) {
    const std::string uuid = hex_uuid(in.bytes(16));
    for (std::uint64_t left = in.number(8); left > 0; --left) {
      const std::uint64_t first = in.number(8);
      const std::uint64_t end = in.number(8);
      if (first >= end) return std::nullopt;
      out.add_interval(uuid, first, end - 1);
    }
  }
  if (!in.ok()) return std::nullopt;
  return out;
}

bool GtidSet::add_text(std::string_view entry) {
  const std::vector<std::string> parts = split_escaped(entry, ':');
  if (parts.size() < 2) {
    const auto numbers = dashed_numbers(entry);
    if (numbers.size() != 3) return false;
    const Gtid gtid{std::to_string(numbers[0]), numbers[2], static_cast<std::uint32_t>(numbers[1])};
    // Debezium lists the last transaction of each server in a domain.
    const auto known = domains_.find(gtid.source);
    if (known == domains_.end() || known->second.number < gtid.number) add(gtid);
    return true;
  }
  if (uuid_bytes(parts.front()).empty()) return false;
  for (std::size_t i = 1; i < parts.size(); ++i) {
    const auto numbers = dashed_numbers(parts[i]);
    if (numbers.empty() || numbers.size() > 2 || numbers.front() > numbers.back()) return false;
    add_interval(ascii_lower(parts.front()), numbers.front(), numbers.back());
  }
  return true;
}

void GtidSet::add(const Gtid& gtid) {
  if (gtid.server_id) {
    domains_.insert_or_assign(gtid.source, gtid);
  } else {
    add_interval(gtid.source, gtid.number, gtid.number);
  }
}

void GtidSet::add(const GtidSet& other) {
  for (const auto& [uuid, intervals] : other.intervals_) {
    for (const auto& [first, last] : intervals) add_interval(uuid, first, last);
  }
  domains_.insert(other.domains_.begin(), other.domains_.end());
}

bool GtidSet::has_source(const std::string& source) const {
  return intervals_.contains(source) || domains_.contains(source);
}

GtidSet GtidSet::of_sources(const std::function<bool(const std::string&)>& is_kept) const {
  GtidSet out = *this;
  std::erase_if(out.intervals_, [&](const auto& entry) { return !is_kept(entry.first); });
  std::erase_if(out.domains_, [&](const auto& entry) { return !is_kept(entry.first); });
  return out;
}

bool GtidSet::is_logged_in(std::string_view binlog_state) const {
  std::map<std::string, bool> is_logged;  // by domain
  for (const std::string& entry : split_escaped(binlog_state, ',')) {
    const auto numbers = dashed_numbers(entry);
    const auto own = numbers.size() == 3 ? domains_.find(std::to_string(numbers[0])) : domains_.end();
    if (own == domains_.end()) continue;
    is_logged[own->first] |= own->second.server_id == numbers[1] && own->second.number <= numbers[2];
  }
  return std::ranges::all_of(is_logged, [](const auto& domain) { return domain.second; });
}

void GtidSet::add_interval(const std::string& uuid, std::uint64_t first, std::uint64_t last) {
  auto& intervals = intervals_[uuid];
  auto at = intervals.upper_bound(first);
  if (at != intervals.begin() && std::prev(at)->second + 1 >= first) {
    --at;
  } else {
    at = intervals.emplace(first, last).first;
  }
  at->second = std::max(at->second, last);
  for (auto next = std::next(at); next != intervals.end() && next->first <= at->second + 1;) {
    at->second = std::max(at->second, next->second);
    next = intervals.erase(next);
  }
}

bool GtidSet::contains(const GtidSet& other) const {
  for (const auto& [uuid, intervals] : other.intervals_) {
    const auto own = intervals_.find(uuid);
    if (own == intervals_.end()) return false;
    for (const auto& [first, last] : intervals) {
      const auto after = own->second.upper_bound(first);
      if (after == own->second.begin() || std::prev(after)->second < last) return false;
    }
  }
  return std::ranges::all_of(other.domains_, [this](const auto& domain) {
    const auto own = domains_.find(domain.first);
    return own != domains_.end() && own->second.number >= domain.second.number;
  });
}

bool GtidSet::reaches(const GtidSet& other) const {
  return std::ranges::all_of(other.intervals_, [this](const auto& source) {
    const auto own = intervals_.find(source.first);
    return own == intervals_.end() || own->second.rbegin()->second >= source.second.rbegin()->second;
  });
}

std::string GtidSet::text() const {
  std::string out;
  for (const auto& [uuid, intervals] : intervals_) {
    out += (out.empty() ? "" : ",") + uuid;
    for (const auto& [first, last] : intervals) out += fmt::format(":{}-{}", first, last);
  }
  for (const auto& [domain, gtid] : domains_) out += (out.empty() ? "" : ",") + gtid.text();
  return out;
}

std::string GtidSet::encoded() const {
  std::string out;
  append_little_endian(out, intervals_.size(), 8);
  for (const auto& [uuid, intervals] : intervals_) {
    out += uuid_bytes(uuid);
    append_little_endian(out, intervals.size(), 8);
    for (const auto& [first, last] : intervals) {
      append_little_endian(out, first, 8);
      append_little_endian(out, last + 1, 8);
    }
  }
  return out;
}

}  // namespace dohle::connect::debezium::mysql
