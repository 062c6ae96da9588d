#include "audit/audit_format.h"

#include <array>
#include <functional>
#include <iterator>
#include <utility>

#include <base/text_encoding.h>
#include <base/utc_time.h>
#include <fmt/format.h>

namespace dohle::security {
namespace {

void append_audit_value(std::string& out, const Json& value) {
  if (value.is_string()) return append_audit_text(out, value.as_string());
  if (!value.is_array() && !value.is_object()) return value.dump_to(out);
  out += value.is_array() ? '[' : '{';
  const std::size_t start = out.size();
  for (const Json& item : value.items()) {
    if (out.size() > kMaxAuditDetailsBytes) return;
    if (out.size() > start) out += ',';
    append_audit_value(out, item);
  }
  for (const auto& [name, item] : value.members()) {
    if (out.size() > kMaxAuditDetailsBytes) return;
    if (out.size() > start) out += ',';
    append_audit_text(out, name);
    out += ':';
    append_audit_value(out, item);
  }
  out += value.is_array() ? ']' : '}';
}

void append_audit_member(std::string& out, std::string_view name, std::string_view text) {
  if (text.empty()) return;
  fmt::format_to(std::back_inserter(out), ",\"{}\":", name);
  append_audit_text(out, text);
}

}  // namespace

void append_audit_text(std::string& out, std::string_view text) {
  append_quoted(out, truncate_utf8(text, kMaxAuditTextBytes), JsonEscapes::kInvisible);
  if (text.size() > kMaxAuditTextBytes) out.insert(out.size() - 1, "...");
}

std::string audit_members(const AuditEvent& event) {
  constexpr std::array<std::string_view, 4> kOutcomes{"success", "failure", "denied", "unknown"};
  std::string out = fmt::format(R"("category":"{}")", kAuditCategoryNames[static_cast<std::size_t>(event.category)]);
  // A message's name, such as "CreateTopicsRequest", stands for its API.
  constexpr std::string_view kSuffix = "Request";
  std::string_view action = event.action;
  if (action.ends_with(kSuffix)) action.remove_suffix(kSuffix.size());
  append_audit_member(out, "action", action);
  append_audit_member(out, "outcome", kOutcomes[static_cast<std::size_t>(event.outcome)]);
  append_audit_member(out, "cluster", event.cluster);
  append_audit_member(out, "principal", event.caller.principal);
  append_audit_member(out, "address", event.caller.address);
  append_audit_member(out, "listener", event.caller.listener);
  append_audit_member(out, "client_id", event.caller.client_id);
  if (!event.resource_type.empty()) {
    out += R"(,"resource":{"type":)";
    append_audit_text(out, event.resource_type);
    out += R"(,"name":)";
    append_audit_text(out, event.resource_name);
    out += '}';
  }
  append_audit_member(out, "error", event.error);
  if (event.details.members().empty()) return out;
  std::string details;
  append_audit_value(details, event.details);
  out += R"(,"details":)";
  out += details.size() > kMaxAuditDetailsBytes ? std::string_view(R"({"truncated":true})") : details;
  return out;
}

std::string audit_line(std::int64_t time_ms, std::string_view source, std::uint64_t sequence,
                       std::string_view members) {
  return fmt::format(R"({{"version":1,"time":"{}.{:03}Z",{},"sequence":{},{}}})",
                     utc_text(time_ms, "%Y-%m-%dT%H:%M:%S"), time_ms % 1000, source, sequence, members);
}

std::string ChangeSelector::select(std::span<const std::string> lines, std::int64_t now_ms) {
  constexpr std::int64_t kRepetitionMs = 60'000;
  constexpr std::size_t kMaxCommitters = 100'000;
  std::string out;
  for (const std::string_view line : lines) {
    // Quotes within texts are escaped, and the details come last.
    const std::string_view event = line.substr(line.find(R"("category":")"));
    const std::string_view head = event.substr(0, event.find(R"("details":)"));
    if (!head.contains(R"("outcome":"success")") && !head.contains(R"("outcome":"unknown")")) continue;
    if (head.starts_with(R"("category":"offset")")) {
      if (last_commit_ms_.size() == kMaxCommitters) last_commit_ms_.clear();
      const std::size_t key = std::hash<std::string_view>()(event.substr(0, event.find(R"("offset":)")));
      const auto [last, is_new] = last_commit_ms_.try_emplace(key, now_ms);
      if (!is_new && now_ms - std::exchange(last->second, now_ms) < kRepetitionMs) continue;
    } else if (!head.starts_with(R"("category":"change")")) {
      continue;
    }
    out.append(line) += '\n';
  }
  return out;
}

}  // namespace dohle::security
