#include "api/json_fields.h"

#include <algorithm>
#include <array>
#include <cmath>
#include <set>
#include <utility>

#include <base/ascii.h>
#include <base/collections.h>
#include <console/secrets.h>
#include <fmt/format.h>

namespace dohle::console {

using client::Answer;

namespace {

constexpr std::array<std::string_view, kMeters> kMeterNames{
    "recordsIn", "bytesIn", "bytesOut", "bytesRejected", "failedFetches", "failedProduces", "schemaViolations"};

bool is_name(const Json& value) {
  return value.is_string() && !value.as_string().empty() && value.as_string().size() <= INT16_MAX;
}

Answer<> check_value(const Json& value, const Json& shape, const std::string& path) {
  const auto expect = [&path](bool is_valid, std::string_view type) {
    return is_valid ? Answer<>() : bad_request(fmt::format("{} must be {}.", path, type));
  };
  if (shape.is_null()) return {};
  if (shape.is_string()) return expect(value.is_string(), "a string");
  if (shape.is_integer()) return expect(value.is_integer() || value.is_string(), "an integer");
  if (shape.kind() == Json::Kind::kBool) return expect(value.kind() == Json::Kind::kBool, "true or false");
  DOHLE_TRY(expect(value.kind() == shape.kind(), shape.is_array() ? "an array" : "an object"));
  for (const Json& item : value.items()) DOHLE_TRY(check_value(item, shape.items().front(), path + "[]"));
  if (shape.members().empty() && !path.empty()) return {};
  const std::string prefix = path.empty() ? "" : path + ".";
  for (const auto& [name, member] : value.members()) {
    const Json* member_shape = shape.find(name);
    if (member_shape == nullptr) {
      std::string fields;
      for (const Json::Member& field : shape.members()) fields += (fields.empty() ? "" : ", ") + field.name;
      return bad_request(
          fmt::format("Unknown field {}{}. Known fields: {}.", prefix, name, fields.empty() ? "none" : fields));
    }
    if (!member.is_null()) DOHLE_TRY(check_value(member, *member_shape, prefix + name));
  }
  return {};
}

Answer<std::span<const Json>> read_selection(const Json& from, std::string_view name) {
  DOHLE_ASSIGN(const auto items, read_array(from, name));
  if (has(from, name) && items.empty()) return bad_request(fmt::format("{} must not be empty.", name));
  return items;
}

}  // namespace

Answer<> check_shape(const Json& body, const Json& shape) { return check_value(body, shape, ""); }

Answer<bool> selects_all(const Json& from, std::string_view name) {
  if (from.text_of(name) == "all") return true;
  if (!from.member(name).items().empty()) return false;
  return bad_request(fmt::format(R"({} must be "all" or an array that is not empty.)", name));
}

std::unexpected<client::KafkaError> bad_request(std::string message) {
  return client::failure(protocol::ErrorCode::kInvalidRequest, std::move(message));
}

bool has(const Json& from, std::string_view name) { return !from.member(name).is_null(); }

bool flag(const Json& from, std::string_view name) { return from.member(name).as_bool(); }

Answer<std::string> read_name(const Json& from, std::string_view name) {
  if (has(from, name) && is_name(*from.find(name))) return from.find(name)->as_string();
  return bad_request(fmt::format("{} must be a string of 1 to 32,767 bytes.", name));
}

Answer<std::span<const Json>> read_array(const Json& from, std::string_view name) {
  if (!has(from, name) || from.member(name).is_array()) return from.member(name).items();
  return bad_request(fmt::format("{} must be an array.", name));
}

Answer<std::vector<std::string>> read_names(const Json& from, std::string_view name) {
  DOHLE_ASSIGN(const auto items, read_selection(from, name));
  if (std::ranges::all_of(items, is_name)) return to_vector(items, &Json::as_string);
  return bad_request(fmt::format("{} must be an array of names.", name));
}

Answer<std::int64_t> read_integer(const Json& from, std::string_view name, std::int64_t min, std::int64_t max,
                                  std::optional<std::int64_t> default_value) {
  if (!has(from, name) && default_value) return *default_value;
  const Json& member = from.member(name);
  const auto value = member.is_integer() ? member.as_integer() : parse_number<std::int64_t>(member.as_string());
  if (value && *value >= min && *value <= max) return *value;
  return bad_request(fmt::format("{} must be an integer from {} to {}.", name, min, max));
}

Answer<TopicPartition> read_partition(const Json& from) {
  DOHLE_ASSIGN(std::string topic, read_name(from, "topic"));
  DOHLE_ASSIGN(const auto index, read_integer(from, "partition", 0, INT32_MAX));
  return TopicPartition{std::move(topic), static_cast<std::int32_t>(index)};
}

Answer<std::vector<std::int32_t>> read_ids(const Json& from, std::string_view name) {
  DOHLE_ASSIGN(const auto items, read_selection(from, name));
  std::vector<std::int32_t> ids;
  std::set<std::int64_t> seen;
  for (const Json& item : items) {
    const std::int64_t id = item.is_integer() ? item.as_integer() : -1;
    if (id < 0 || id > INT32_MAX || !seen.insert(id).second) {
      return bad_request(fmt::format("{} must be an array of different numbers, none negative.", name));
    }
    ids.push_back(static_cast<std::int32_t>(id));
  }
  return ids;
}

Json object(std::initializer_list<Field> fields) {
  Json out = Json::object();
  for (const Field& field : fields) out.add(std::string(field.name), std::move(field.value));
  return out;
}

Json exact(std::int64_t value) { return value < 0 ? Json() : Json(std::to_string(value)); }

Json known(std::int64_t value) { return value < 0 ? Json() : Json(value); }

Json decimal(double value) { return std::isfinite(value) ? Json::number(fmt::format("{:.6g}", value)) : Json(); }

Json nullable(const std::optional<std::string>& text) { return text ? Json(*text) : Json(); }

Json nullable(const std::optional<Text>& text) { return text ? Json(text->get()) : Json(); }

Json partition_row(const TopicPartition& partition, std::initializer_list<Field> fields) {
  Json out = object({{"topic", partition.topic}, {"partition", partition.partition}});
  for (const Field& field : fields) out.add(std::string(field.name), std::move(field.value));
  return out;
}

std::string_view wire_name(std::span<const std::string_view> names, std::int8_t number) {
  return number > 0 && number < std::ssize(names) ? names.begin()[number] : names.front();
}

Json rates_json(const Traffic& traffic) {
  Json rates = Json::object();
  for (std::size_t meter = 0; meter < kMeters; ++meter) {
    const std::optional<Rate>& rate = traffic.rates[meter];
    rates.add(std::string(kMeterNames[meter]), !rate ? Json()
                                                     : object({{"now", decimal(rate->now)},
                                                               {"m1", decimal(rate->averages[0])},
                                                               {"m5", decimal(rate->averages[1])},
                                                               {"m15", decimal(rate->averages[2])}}));
  }
  return rates;
}

Json series_json(const History& history, const Series& series) {
  Json values = Json::array(std::vector<Json>(history.times().size() - series.size(), Json(0)));
  for (const float value : series) values.add(decimal(value));
  return values;
}

Json graphs_json(const History& history, const Traffic& traffic) {
  Json graphs = object({{"times", Json::array_of(history.times())}});
  for (std::size_t meter = 0; meter < traffic.series.size(); ++meter) {
    const bool is_known = meter == kRecordsIn || history.cluster().rates[meter].has_value();
    graphs.add(std::string(kMeterNames[meter]), is_known ? series_json(history, traffic.series[meter]) : Json());
  }
  return graphs;
}

Json lower_bound_json(std::int64_t count, bool is_complete) { return count > 0 || is_complete ? Json(count) : Json(); }

Json gaps_json(const Snapshot& snapshot, std::initializer_list<std::string_view> parts) {
  Json gaps = Json::array();
  for (const Gap& gap : snapshot.gaps) {
    if (gap.part != "cluster" && std::ranges::count(parts, gap.part) == 0) continue;
    gaps.add(object(
        {{"part", gap.part}, {"broker", known(gap.broker)}, {"message", gap.message}, {"denied", gap.is_denied()}}));
  }
  // A broker that is down is not asked, and the groups that it coordinates may have no other coordinator yet.
  for (const auto& [id, broker] : snapshot.brokers) {
    if (!broker.is_alive)
      gaps.add(object({{"part", "broker"}, {"broker", id}, {"message", "The broker is down."}, {"denied", false}}));
  }
  return gaps;
}

Json verdict_gaps_json(const Snapshot& snapshot) {
  return gaps_json(snapshot,
                   {"topics",          "offsets",        "log_dirs",     "groups",         "quorum",
                    "health",          "metrics",        "transactions", "connect",        "connector_progress",
                    "connector_wait",  "group_progress", "group_lag",    "group_loss",     "group_marks",
                    "upload_progress", "servers",        "clients",      "client_traffic", "awaited_topics"});
}

Json problem_json(const Problem& problem) {
  return object({{"kind", problem.kind},
                 {"cause", problem.cause.empty() ? Json() : Json(problem.cause)},
                 {"critical", problem.is_critical},
                 {"count", problem.count},
                 {"names", Json::array_of(problem.names)},
                 {"details", with_hidden_secrets(Json::array_of(problem.details))}});
}

void Rows::add(const Json& row) {
  if (!text_.empty()) text_ += ',';
  row.dump_to(text_);
}

void Rows::add_text(std::string_view json) {
  if (!text_.empty()) text_ += ',';
  text_ += json;
}

std::string Rows::finish(std::string_view name, const Json& rest) const {
  return fmt::format("{{\"{}\":[{}]{}{}", name, text_, rest.members().empty() ? "" : ",", rest.dump().substr(1));
}

}  // namespace dohle::console
