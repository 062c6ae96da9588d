#include "connectors/elasticsearch/bulk_request.h"

#include <array>

#include <base/ascii.h>
#include <base/collections.h>
#include <connect/json_text.h>
#include <fmt/format.h>

#include "data/json_members.h"

namespace dohle::connect {
namespace {

constexpr std::int64_t kTimesToUpdate = 5;  // while others change the same document

// "[ID]: version conflict, current version [5] is higher than the one provided [3]"
std::optional<std::int64_t> current_version_in(std::string_view reason) {
  constexpr std::string_view kLead = "current version [";
  const std::size_t at = reason.rfind(kLead);
  if (at == std::string_view::npos) return std::nullopt;
  reason.remove_prefix(at + kLead.size());
  return parse_number<std::int64_t>(reason.substr(0, reason.find(']')));
}

ChangeOutcome outcome_of(const Value& item) {
  using enum ChangeOutcome::Kind;
  // {"index":{"status":201}}
  const auto* map = item.as<Value::Map>();
  if (map == nullptr || map->empty()) return {kRefused, "a response without a status"};
  const Value& result = map->front().value;
  const std::optional<std::int64_t> status = json_integer(result, "status");
  const std::string why = reason_in(result);
  if (status && *status < 300) return {};
  const bool is_update = map->front().key == Value("update");
  if (status == 409)
    return is_update ? ChangeOutcome{kBusy, why} : ChangeOutcome{kConflict, why, current_version_in(why)};
  if (status == 404 && map->front().key == Value("delete") && why.empty()) return {};
  // An index that was deleted is made again; one on a full disk is blocked for a while.
  const bool passes = why.starts_with("cluster_block_exception") || why.starts_with("index_not_found_exception") ||
                      why.starts_with("unavailable_shards_exception");
  if (status == 429 || status >= 500 || passes) return {kBusy, why};
  return {status == 400 ? kMalformed : kRefused, why};
}

}  // namespace

void DocumentChange::append_to(std::string& body) const {
  constexpr std::array<std::string_view, 4> kNames{"index", "update", "create", "delete"};
  Value::Map about{{"_index", index}};
  if (id) about.push_back({"_id", *id});
  if (version) {
    about.push_back({"version", *version});
    about.push_back({"version_type", has_offset_version ? "external_gte" : "external"});
  }
  if (kind == Kind::kUpdate) about.push_back({"retry_on_conflict", kTimesToUpdate});
  append_json(body, object({{kNames[static_cast<std::size_t>(kind)], std::move(about)}}));
  body += '\n';
  if (kind == Kind::kDelete) return;
  body += kind == Kind::kUpdate ? "{\"doc_as_upsert\":true,\"doc\":" + document + "}" : document;
  body += '\n';
}

std::string reason_in(const Value& answer) {
  const Value* error = answer.find("error");
  if (error == nullptr) return {};
  if (const auto* text = error->as<std::string>()) return *text;
  std::string out = fmt::format("{}: {}", error->text_at("type"), error->text_at("reason"));
  if (const Value* cause = error->find("caused_by")) {
    out += fmt::format(" ({}: {})", cause->text_at("type"), cause->text_at("reason"));
  }
  return out;
}

Result<std::vector<ChangeOutcome>> read_outcomes(std::string_view answer, std::size_t count) {
  const auto json = parse_json(answer);
  const auto* list = json ? json_member(*json, "items").as<Value::List>() : nullptr;
  if (list == nullptr || list->size() != count) {
    return fail(Errc::kInvalidRequest,
                "the endpoint is not a search server: its response has no result for each document");
  }
  return to_vector(*list, outcome_of);
}

}  // namespace dohle::connect
