#include "connectors/datagen/annotations.h"

#include <algorithm>
#include <cmath>
#include <optional>
#include <type_traits>

#include <absl/numeric/int128.h>
#include <base/ascii.h>
#include <fmt/format.h>
#include <formats/avro/binary.h>
#include <formats/avro/codec.h>

namespace dohle::connect::datagen {
namespace {

namespace avro = registry::avro;

constexpr std::int64_t kMaxLength = 1 << 20;

template <typename Number>
std::optional<Number> number_in(const Json& json) {
  if (json.is_integer()) return static_cast<Number>(json.as_integer());
  if constexpr (std::is_floating_point_v<Number>) {
    if (json.kind() == Json::Kind::kNumber) return parse_number<Number>(json.as_string());
  }
  return std::nullopt;
}

template <typename Number>
Result<Number> read_member(const Json& object, std::string_view name, Number default_value, Range<Number> limits) {
  const Json* member = object.find(name);
  if (member == nullptr) return default_value;
  const auto number = number_in<Number>(*member);
  if (number && *number >= limits.min && *number <= limits.max) return *number;
  return fail(Errc::kInvalidConfig,
              fmt::format("\"{}\" must be {} from {} to {}", name,
                          std::is_integral_v<Number> ? "an integer" : "a number", limits.min, limits.max));
}

template <typename Number>
Result<Range<Number>> read_bounds(const Json& range, Range<Number> limits) {
  if (range.find("min") == nullptr && range.find("max") == nullptr) {
    return fail(Errc::kInvalidConfig, R"(a range or length needs "min" or "max")");
  }
  DOHLE_ASSIGN(const Number min, read_member(range, "min", limits.min, limits));
  DOHLE_ASSIGN(const Number max, read_member(range, "max", limits.max, limits));
  if (min >= max) return fail(Errc::kInvalidConfig, R"("min" must be less than "max")");
  return Range<Number>{min, max};
}

template <typename Number>
struct Iteration {
  Number start;
  Number restart;
  Number step;
  Number initial;
};

template <typename Number>
Result<Iteration<Number>> read_steps(const Json& json, Range<Number> limits) {
  if (json.find("start") == nullptr) return fail(Errc::kInvalidConfig, R"("iteration" needs "start")");
  Iteration<Number> out{};
  DOHLE_ASSIGN(out.start, read_member<Number>(json, "start", 0, limits));
  DOHLE_ASSIGN(out.initial, read_member(json, "initial", out.start, limits));
  DOHLE_ASSIGN(out.restart, read_member(json, "restart", limits.max, limits));
  DOHLE_ASSIGN(out.step, read_member<Number>(json, "step", out.restart < out.start ? -1 : 1, limits));
  if (out.step < 0 && json.find("restart") == nullptr) out.restart = limits.min;
  const bool is_ordered = out.step > 0 ? out.start <= out.initial && out.initial < out.restart
                                       : out.start >= out.initial && out.initial > out.restart;
  if (out.step != 0 && is_ordered) return out;
  return fail(Errc::kInvalidConfig, R"("step" must lead from "start" over "initial" to "restart")");
}

bool append_option(std::string& out, const avro::Schema& schema, const Json& value, int& steps);

bool append_container(std::string& out, const avro::Schema& schema, const Json& value, int& steps) {
  if (schema.type == avro::Type::kArray ? !value.is_array() : !value.is_object()) return false;
  const std::int64_t count = std::ssize(value.items()) + std::ssize(value.members());
  if (count > 0) avro::append_long(out, count);
  for (const Json& item : value.items()) {
    if (!append_option(out, *schema.items, item, steps)) return false;
  }
  for (const Json::Member& entry : value.members()) {
    avro::append_counted(out, entry.name);
    if (!append_option(out, *schema.items, entry.value, steps)) return false;
  }
  avro::append_long(out, 0);
  return true;
}

// False if the value does not fit. `steps` bounds the search through nested unions.
bool append_option(std::string& out, const avro::Schema& schema, const Json& value, int& steps) {
  if (--steps < 0) return false;
  if (schema.type == avro::Type::kArray || schema.type == avro::Type::kMap) {
    return append_container(out, schema, value, steps);
  }
  if (schema.type == avro::Type::kRecord) {
    return value.is_object() && std::ranges::all_of(schema.fields, [&](const avro::Field& field) {
             const Json* given = value.find(field.name);
             if (given == nullptr && field.default_value) given = &*field.default_value;
             return given != nullptr && append_option(out, *field.type, *given, steps);
           });
  }
  if (schema.type == avro::Type::kUnion) {
    const std::size_t before = out.size();
    for (std::size_t at = 0; at < schema.branches.size(); ++at) {
      avro::append_long(out, static_cast<std::int64_t>(at));
      if (append_option(out, *schema.branches[at], value, steps)) return true;
      out.resize(before);
    }
    return false;
  }
  const auto bytes = avro::encode(schema, value);
  if (bytes) out += as_text(*bytes);
  return bytes.has_value();
}

}  // namespace

Result<Range<std::int64_t>> read_range(const Json& range, Range<std::int64_t> limits) {
  return read_bounds(range, limits);
}

Result<Range<double>> read_real_range(const Json& range, Range<double> limits) { return read_bounds(range, limits); }

Result<Range<std::int64_t>> read_length(const Json* length) {
  if (length == nullptr) return Range<std::int64_t>{8, 16};
  if (length->is_object()) return read_bounds<std::int64_t>(*length, {0, kMaxLength});
  const std::int64_t fixed = length->is_integer() ? length->as_integer() : -1;
  if (fixed >= 0 && fixed < kMaxLength) return Range<std::int64_t>{fixed, fixed + 1};
  return fail(Errc::kInvalidConfig, fmt::format("\"length\" must be an integer from 0 to {}", kMaxLength - 1));
}

Result<double> read_odds(const Json* odds) {
  const auto number = odds == nullptr ? std::optional(0.5) : number_in<double>(*odds);
  if (number && *number >= 0 && *number <= 1) return *number;
  return fail(Errc::kInvalidConfig, R"("odds" must be a number from 0 to 1)");
}

Result<std::function<std::int64_t(std::uint64_t)>> read_iteration(const Json& iteration, Range<std::int64_t> limits) {
  DOHLE_ASSIGN(const auto steps, read_steps(iteration, limits));
  return [steps](std::uint64_t count) {
    const absl::int128 start = steps.start;
    const absl::int128 travelled = steps.initial - start + absl::int128(count) * steps.step;
    return static_cast<std::int64_t>(start + travelled % (steps.restart - start));
  };
}

Result<std::function<double(std::uint64_t)>> read_real_iteration(const Json& iteration, double limit) {
  DOHLE_ASSIGN(const auto steps, read_steps<double>(iteration, {-limit, limit}));
  return [steps](std::uint64_t count) {
    const double travelled = steps.initial - steps.start + static_cast<double>(count) * steps.step;
    return steps.start + std::fmod(travelled, steps.restart - steps.start);
  };
}

Result<std::vector<std::string>> read_options(const Json& options, const avro::Schema& schema) {
  if (options.items().empty()) {
    return fail(Errc::kInvalidConfig, R"("options" must be a list with at least one value; a file is not supported)");
  }
  std::vector<std::string> out;
  int steps = 1'000'000;
  for (const Json& option : options.items()) {
    if (append_option(out.emplace_back(), schema, option, steps)) continue;
    return fail(Errc::kInvalidConfig,
                fmt::format("the option {} does not fit {}", option.dump().substr(0, 100), schema.described()));
  }
  return out;
}

}  // namespace dohle::connect::datagen
