#include "connectors/datagen/value_generator.h"

#include <algorithm>
#include <cmath>
#include <limits>
#include <optional>
#include <set>
#include <utility>

#include <base/collections.h>
#include <base/hash_map.h>
#include <base/text_encoding.h>
#include <fmt/format.h>
#include <formats/avro/binary.h>

#include "connectors/datagen/annotations.h"
#include "connectors/datagen/string_pattern.h"

namespace dohle::connect::datagen {
namespace {

namespace avro = registry::avro;

constexpr std::size_t kMaxValueCost = 16U << 20U;  // bytes and steps
constexpr std::size_t kMaxTypeDepth = 100;
constexpr Range<std::int64_t> kIntLimits{INT32_MIN, INT32_MAX};
constexpr Range<std::int64_t> kLongLimits{INT64_MIN, INT64_MAX};

std::int64_t pick_in(Range<std::int64_t> range, SeededRandom& random) {
  const auto min = static_cast<std::uint64_t>(range.min);
  return static_cast<std::int64_t>(min + random.below(static_cast<std::uint64_t>(range.max) - min));
}

// Without a range, dates and times get values that every converter can represent.
Range<std::int64_t> natural_range(const avro::Schema& schema) {
  constexpr std::int64_t kDayMs = 86'400'000;
  constexpr std::int64_t kDays = 25'000;
  const std::string_view logical = avro::logical_type(schema);
  const std::int64_t per_ms = logical.ends_with("micros") ? 1000 : logical.ends_with("nanos") ? 1'000'000 : 1;
  if (logical == "date") return {0, kDays};
  if (logical.starts_with("time-")) return {0, kDayMs * per_ms};
  if (logical.contains("timestamp")) return {0, kDays * kDayMs * per_ms};
  return schema.type == avro::Type::kInt ? kIntLimits : kLongLimits;
}

// Big-endian two's complement in `size` bytes.
std::string unscaled_bytes(std::int64_t unscaled, std::size_t size) {
  std::string out(size, '\0');
  for (std::size_t at = size; at-- > 0; unscaled >>= 8) out[at] = static_cast<char>(unscaled);
  return out;
}

// The range of a decimal's unscaled value, within its precision and at most 18 digits.
Result<Range<std::int64_t>> unscaled_range(const avro::Schema& schema, const Json* range) {
  const double limit = std::pow(10.0, std::min<std::int64_t>(schema.integer_property("precision", 1), 18));
  const double unit = std::pow(10.0, std::min<std::int64_t>(schema.integer_property("scale", 0), 100));
  Range<double> wanted{-limit / unit, limit / unit};
  if (range != nullptr) {
    DOHLE_ASSIGN(wanted, read_real_range(*range, wanted));
  }
  const std::int64_t min = std::max<std::int64_t>(std::llround(wanted.min * unit), 1 - std::llround(limit));
  return Range<std::int64_t>{min, std::max<std::int64_t>(std::llround(wanted.max * unit), min + 1)};
}

}  // namespace

struct ValueGenerator::Output {
  std::vector<Emit>* emitters;
  SeededRandom* random;
  std::string bytes = {};
  std::size_t steps = 0;

  [[nodiscard]] bool is_full() const { return bytes.size() + steps > kMaxValueCost; }
  void emit(std::size_t index) {
    ++steps;
    if (!is_full()) (*emitters)[index](*this);
  }
};

class ValueGenerator::Compiler {
 public:
  Compiler(std::vector<Emit>& emitters, std::uint64_t generated) : emitters_(&emitters), generated_(generated) {}

  // Returns the index of the type's emitter.
  Result<std::size_t> compile(const avro::Schema& schema) {
    const auto address = reinterpret_cast<std::uintptr_t>(&schema);
    if (const std::size_t* known = compiled_.find(address)) return *known;
    if (open_.size() == kMaxTypeDepth || !open_.insert(address)) {
      return fail(Errc::kInvalidConfig, "the type contains itself, or is nested too deeply");
    }
    const auto* annotations = find_by(schema.properties, &Json::Member::name, "arg.properties");
    if (annotations != nullptr && !annotations->value.is_object()) {
      return fail(Errc::kInvalidConfig, R"("arg.properties" must be an object)");
    }
    DOHLE_ASSIGN(Emit emit, emitter_of(schema, annotations == nullptr ? Json() : annotations->value));
    open_.erase(address);
    emitters_->push_back(std::move(emit));
    return compiled_[address] = emitters_->size() - 1;
  }

 private:
  using MakeText = std::function<std::string(Output&)>;

  Result<Emit> emitter_of(const avro::Schema& schema, const Json& args) {
    using enum avro::Type;
    if (const Json* options = args.find("options")) return one_of(schema, args, *options);
    switch (schema.type) {
      case kNull:
        return [](Output&) {};
      case kBoolean:
        return boolean(args);
      case kInt:
      case kLong:
        return integer(schema, args);
      case kFloat:
      case kDouble:
        return real(schema.type == kFloat, args);
      case kString:
        return string(avro::logical_type(schema) == "uuid", args);
      case kBytes:
      case kFixed:
        return bytes(schema, args);
      case kArray:
      case kMap:
        return container(schema, args);
      case kRecord:
        return record(schema);
      case kEnum:
      case kUnion:
        break;
    }
    return choice(schema);
  }

  static Result<Emit> one_of(const avro::Schema& schema, const Json& args, const Json& options) {
    for (const char* other : {"length", "regex", "iteration", "range"}) {
      if (args.find(other) == nullptr) continue;
      return fail(Errc::kInvalidConfig, fmt::format(R"("options" and "{}" exclude each other)", other));
    }
    DOHLE_ASSIGN(auto encoded, read_options(options, schema));
    return [encoded = std::move(encoded)](Output& out) { out.bytes += encoded[out.random->below(encoded.size())]; };
  }

  [[nodiscard]] Result<Emit> boolean(const Json& args) const {
    if (const Json* iteration = args.find("iteration")) {
      const Json* start = iteration->find("start");
      if (start == nullptr || start->kind() != Json::Kind::kBool) {
        return fail(Errc::kInvalidConfig, R"("start" must be true or false)");
      }
      return [count = generated_ + (start->as_bool() ? 1 : 0)](Output& out) mutable {
        avro::append_byte(out.bytes, count++ % 2);
      };
    }
    DOHLE_ASSIGN(const double odds, read_odds(args.find("odds")));
    return [odds](Output& out) { avro::append_byte(out.bytes, out.random->fraction() < odds ? 1 : 0); };
  }

  [[nodiscard]] Result<Emit> integer(const avro::Schema& schema, const Json& args) const {
    const Range<std::int64_t> limits = schema.type == avro::Type::kInt ? kIntLimits : kLongLimits;
    if (const Json* iteration = args.find("iteration")) {
      DOHLE_ASSIGN(auto value_at, read_iteration(*iteration, limits));
      return [value_at, count = generated_](Output& out) mutable { avro::append_long(out.bytes, value_at(count++)); };
    }
    Range<std::int64_t> range = natural_range(schema);
    if (const Json* given = args.find("range")) {
      DOHLE_ASSIGN(range, read_range(*given, limits));
    }
    return [range](Output& out) { avro::append_long(out.bytes, pick_in(range, *out.random)); };
  }

  [[nodiscard]] Result<Emit> real(bool is_float, const Json& args) const {
    const double limit = is_float ? std::numeric_limits<float>::max() : std::numeric_limits<double>::max();
    const auto append = [is_float](Output& out, double value) {
      is_float ? avro::append_float(out.bytes, static_cast<float>(value)) : avro::append_double(out.bytes, value);
    };
    if (const Json* iteration = args.find("iteration")) {
      DOHLE_ASSIGN(auto value_at, read_real_iteration(*iteration, limit));
      return [append, value_at, count = generated_](Output& out) mutable { append(out, value_at(count++)); };
    }
    Range<double> range{0, 1};
    if (const Json* given = args.find("range")) {
      DOHLE_ASSIGN(range, read_real_range(*given, {-limit, limit}));
    }
    return [append, range](Output& out) { append(out, std::lerp(range.min, range.max, out.random->fraction())); };
  }

  // A regex with a length is tried several times; the last match is taken if none fits.
  static Result<MakeText> matching(std::string_view regex, std::optional<Range<std::int64_t>> length) {
    constexpr int kAttempts = 200;
    DOHLE_ASSIGN(auto pattern, StringPattern::parse(regex, static_cast<std::size_t>(length ? length->max : 15)));
    return [pattern = std::move(pattern), length](Output& out) {
      for (int attempt = 1;; ++attempt) {
        std::string text = pattern.generate(*out.random);
        out.steps += text.size();
        const auto size = count_utf8_characters(text);
        if (!length || (size >= length->min && size < length->max) || attempt == kAttempts) return text;
      }
    };
  }

  [[nodiscard]] Result<MakeText> text_maker(bool is_uuid, const Json& args) const {
    if (const Json* iteration = args.find("iteration")) {
      DOHLE_ASSIGN(auto value_at, read_iteration(*iteration, kLongLimits));
      return [value_at, count = generated_](Output&) mutable { return std::to_string(value_at(count++)); };
    }
    DOHLE_ASSIGN(const auto length, read_length(args.find("length")));
    if (const Json* regex = args.find("regex")) {
      if (!regex->is_string()) return fail(Errc::kInvalidConfig, R"("regex" must be a string)");
      return matching(regex->as_string(), args.find("length") == nullptr ? std::nullopt : std::optional(length));
    }
    if (is_uuid) return matching("[0-9a-f]{8}-[0-9a-f]{4}-4[0-9a-f]{3}-[89ab][0-9a-f]{3}-[0-9a-f]{12}", std::nullopt);
    return [length](Output& out) {
      std::string text(static_cast<std::size_t>(pick_in(length, *out.random)), '\0');
      for (char& c : text) c = static_cast<char>('a' + out.random->below(26));
      return text;
    };
  }

  [[nodiscard]] Result<Emit> string(bool is_uuid, const Json& args) const {
    DOHLE_ASSIGN(MakeText make, text_maker(is_uuid, args));
    return [make = std::move(make), prefix = args.text_of("prefix"), suffix = args.text_of("suffix")](Output& out) {
      avro::append_counted(out.bytes, fmt::format("{}{}{}", prefix, make(out), suffix));
    };
  }

  static Result<Emit> bytes(const avro::Schema& schema, const Json& args) {
    const bool is_fixed = schema.type == avro::Type::kFixed;
    const Json fixed_size(schema.size);
    DOHLE_ASSIGN(Range<std::int64_t> length, read_length(is_fixed ? &fixed_size : args.find("length")));
    std::optional<Range<std::int64_t>> decimal;
    if (avro::logical_type(schema) == "decimal") {
      DOHLE_ASSIGN(decimal, unscaled_range(schema, args.find("range")));
      if (!is_fixed) length = {8, 9};
    }
    return [is_fixed, length, decimal](Output& out) {
      const auto size = static_cast<std::size_t>(pick_in(length, *out.random));
      std::string value = unscaled_bytes(decimal ? pick_in(*decimal, *out.random) : 0, size);
      if (!decimal) std::ranges::generate(value, [&] { return static_cast<char>(out.random->next()); });
      if (!is_fixed) avro::append_long(out.bytes, std::ssize(value));
      out.bytes += value;
    };
  }

  Result<Emit> container(const avro::Schema& schema, const Json& args) {
    DOHLE_ASSIGN(const auto length, read_length(args.find("length")));
    DOHLE_ASSIGN(const std::size_t items, compile(*schema.items));
    Emit key;  // of a map
    if (schema.type == avro::Type::kMap) {
      avro::Schema string_type;
      string_type.type = avro::Type::kString;
      const Json* keys = args.find("keys");
      DOHLE_ASSIGN(key, emitter_of(string_type, keys == nullptr ? Json::object().add("length", 1) : *keys));
    }
    return [length, items, key](Output& out) {
      std::set<std::string> used_keys;
      for (std::int64_t left = pick_in(length, *out.random); left > 0 && !out.is_full(); --left, ++out.steps) {
        const std::size_t before = out.bytes.size();
        avro::append_long(out.bytes, 1);  // a block of one item
        if (key) key(out);
        if (key && !used_keys.insert(out.bytes.substr(before)).second) {
          out.steps += out.bytes.size() - before;
          out.bytes.resize(before);
          continue;
        }
        out.emit(items);
      }
      avro::append_long(out.bytes, 0);
    };
  }

  Result<Emit> record(const avro::Schema& schema) {
    std::vector<std::size_t> fields;
    for (const avro::Field& field : schema.fields) {
      const auto index = compile(*field.type);
      if (!index) return fail(Errc::kInvalidConfig, fmt::format("field {}: {}", field.name, index.error().message));
      fields.push_back(*index);
    }
    return [fields](Output& out) {
      for (const std::size_t field : fields) out.emit(field);
    };
  }

  // A symbol of an enum, or a branch of a union.
  Result<Emit> choice(const avro::Schema& schema) {
    std::vector<std::size_t> branches;
    for (const avro::Schema* branch : schema.branches) {
      DOHLE_ASSIGN(branches.emplace_back(), compile(*branch));
    }
    const std::size_t count = branches.size() + schema.symbols.size();
    if (count == 0) return fail(Errc::kInvalidConfig, "an empty enum or union has no value");
    return [branches, count](Output& out) {
      const std::uint64_t chosen = out.random->below(count);
      avro::append_long(out.bytes, static_cast<std::int64_t>(chosen));
      if (!branches.empty()) out.emit(branches[chosen]);
    };
  }

  std::vector<Emit>* emitters_;
  std::uint64_t generated_;
  HashMap<std::uintptr_t, std::size_t> compiled_;  // by the address of the type
  HashSet<std::uintptr_t> open_;                   // the types that are being compiled
};

Result<ValueGenerator> ValueGenerator::make(const avro::Schema& schema, std::uint64_t generated) {
  ValueGenerator out;
  DOHLE_TRY(Compiler(out.emitters_, generated).compile(schema));
  return out;
}

Result<std::string> ValueGenerator::next(SeededRandom& random) {
  Output out{&emitters_, &random};
  out.emit(emitters_.size() - 1);
  if (out.is_full()) return fail(Errc::kInvalidConfig, "a generated value exceeds 16 MiB: reduce \"length\"");
  return std::move(out.bytes);
}

}  // namespace dohle::connect::datagen
