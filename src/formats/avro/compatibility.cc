#include <formats/avro/compatibility.h>

#include <algorithm>
#include <map>
#include <set>
#include <utility>

#include <base/collections.h>
#include <fmt/format.h>
#include <formats/avro/resolution.h>

namespace dohle::registry::avro {
namespace {

struct Rule {
  std::string_view name;  // as in Avro for Java
  Advice advice;
};
constexpr Rule kNameMismatch{"NAME_MISMATCH", {"keep the name, or make the old one an alias"}};
constexpr Rule kFixedSizeMismatch{"FIXED_SIZE_MISMATCH", {"keep the size"}};
constexpr Rule kTypeMismatch{"TYPE_MISMATCH", {"keep the type, or add a field with another name"}};
constexpr Rule kLogicalTypeMismatch{
    "LOGICAL_TYPE_MISMATCH", {"keep the logical type with its scale and precision, or add a field with another name"}};
constexpr Rule kMissingUnionBranch{"MISSING_UNION_BRANCH",
                                   {"keep the type in the union", "leave the type out of the union"}};
constexpr Rule kMissingEnumSymbols{
    "MISSING_ENUM_SYMBOLS",
    {"keep the symbols, or give the enum a default", "give the enum a default in a version before this one"}};
constexpr Rule kReaderFieldMissingDefaultValue{
    "READER_FIELD_MISSING_DEFAULT_VALUE",
    {"give the new field a default", "keep the field, or give it a default in a version before this one"}};

constexpr std::size_t kMaxTold = 100;
// Names of records lead deeper than a schema's text is nested, and each level takes room on the stack.
constexpr std::size_t kMaxDepth = 1000;

// Where in the reader's schema; put into words only when there is something to tell.
struct Place {
  const Place* above = nullptr;
  std::string_view step = {};
  std::size_t index = kNoIndex;
  std::string_view field = {};
  std::size_t depth = above == nullptr ? 0 : above->depth + 1;
  static constexpr std::size_t kNoIndex = SIZE_MAX;

  [[nodiscard]] std::string path() const {
    if (above == nullptr) return "";
    std::string out = above->path();
    if (!step.empty()) out += fmt::format("/{}", step);
    if (index != kNoIndex) out += fmt::format("/{}", index);
    return out;
  }
  [[nodiscard]] std::string fields() const {
    std::string out = above == nullptr ? "" : above->fields();
    if (!field.empty()) out += fmt::format("{}{}", out.empty() ? "" : ".", field);
    return out;
  }
};

// Whether the same bytes are another amount or time for the reader, or a decimal with too many digits.
bool changes_meaning(const Schema& reader, const Schema& writer) {
  if (reader.properties.empty() || writer.properties.empty()) return false;
  const std::string_view read = logical_type(reader);
  const std::string_view written = logical_type(writer);
  if (read.empty() || written.empty()) return false;
  if (read != written) return true;
  return changes_scale(reader, writer.integer_property("scale", 0)) ||
         (read == "decimal" && reader.integer_property("precision", 0) < writer.integer_property("precision", 0));
}

std::string described_logical_type(const Schema& schema) {
  if (logical_type(schema) != "decimal") return std::string(logical_type(schema));
  return fmt::format("decimal({}, {})", schema.integer_property("precision", 0), schema.integer_property("scale", 0));
}

class Comparison {
 public:
  // Whether `reader` reads it all; what speaks against it goes to told_.
  bool compare(const Schema& reader, const Schema& writer, const Place& place) {
    if (place.depth > kMaxDepth) steps_left_ = 0;
    if (!spend(1)) return false;
    if (writer.type == Type::kUnion) return compare_written_union(reader, writer, place);
    if (reader.type == Type::kUnion) return compare_read_union(reader, writer, place);
    if (reader.type != writer.type && !is_promoted(reader.type, writer.type)) {
      return tell(kTypeMismatch, place, reader.described(), writer.described());
    }
    if (changes_meaning(reader, writer)) {
      return tell(kLogicalTypeMismatch, place, described_logical_type(reader), described_logical_type(writer));
    }
    switch (reader.type) {
      case Type::kArray:
        return compare(*reader.items, *writer.items, Place{&place, "items"});
      case Type::kMap:
        return compare(*reader.items, *writer.items, Place{&place, "values"});
      case Type::kFixed:
        return both(compare_names(reader, writer, place), compare_sizes(reader, writer, place));
      case Type::kEnum:
        return both(compare_names(reader, writer, place), compare_symbols(reader, writer, place));
      case Type::kRecord:
        return compare_records(reader, writer, place);
      default:
        return true;
    }
  }

  [[nodiscard]] bool is_exhausted() const { return steps_left_ == 0; }
  [[nodiscard]] std::vector<Conflict> take() { return std::move(told_); }

 private:
  using Pair = std::pair<const Schema*, const Schema*>;
  using FieldsByName = std::map<std::string_view, const Field*>;

  // Both are asked, whatever the first says: all that speaks against it is told.
  static bool both(bool one, bool other) { return one && other; }

  bool spend(std::size_t steps) {
    steps_left_ -= std::min(steps, steps_left_);
    return steps_left_ > 0;
  }

  bool tell(const Rule& rule, const Place& place, std::string reader, std::string writer) {
    // What is told of a branch of a union is often dropped again.
    if (!spend(20) || told_.size() == kMaxTold) return false;
    std::string where = "at " + (place.above == nullptr ? "/" : place.path());
    if (const std::string fields = place.fields(); !fields.empty()) where = fmt::format("field {} ({})", fields, where);
    told_.push_back({std::string(rule.name), std::move(where), std::move(reader), std::move(writer), rule.advice});
    return false;
  }

  bool compare_written_union(const Schema& reader, const Schema& writer, const Place& place) {
    bool all = true;
    for (const Schema* branch : writer.branches) all &= compare(reader, *branch, place);
    return all;
  }

  // Whether a branch is worth comparing with the writer's type. Any other one fails because of its type or name.
  static bool matches_by_name(const Schema& branch, const Schema& writer) {
    if (branch.type != writer.type) return is_promoted(branch.type, writer.type);
    return !is_named(branch.type) || has_name_of(branch, writer);
  }

  bool compare_read_union(const Schema& reader, const Schema& writer, const Place& place) {
    const std::size_t before = told_.size();
    // What it was meant for says best what is missing.
    std::vector<Conflict> meant;
    constexpr std::size_t kBranchesPerStep = 32;
    if (!spend(reader.branches.size() / kBranchesPerStep)) return false;
    for (std::size_t at = 0; at < reader.branches.size(); ++at) {
      const Schema& branch = *reader.branches[at];
      if (!matches_by_name(branch, writer)) continue;
      if (compare(branch, writer, Place{&place, {}, at})) {
        told_.resize(before);
        return true;
      }
      if (is_exhausted()) return false;
      meant.assign(told_.begin() + static_cast<std::ptrdiff_t>(before), told_.end());
      told_.resize(before);
    }
    if (meant.empty()) return tell(kMissingUnionBranch, place, reader.described(), writer.described());
    std::ranges::move(meant, std::back_inserter(told_));
    return false;
  }

  bool compare_names(const Schema& reader, const Schema& writer, const Place& place) {
    return has_name_of(reader, writer) ||
           tell(kNameMismatch, Place{&place, "name"}, reader.full_name(), writer.full_name());
  }

  bool compare_sizes(const Schema& reader, const Schema& writer, const Place& place) {
    return reader.size == writer.size ||
           tell(kFixedSizeMismatch, Place{&place, "size"}, fmt::format("{} bytes", reader.size),
                fmt::format("{} bytes", writer.size));
  }

  bool compare_symbols(const Schema& reader, const Schema& writer, const Place& place) {
    if (reader.default_symbol) return true;
    if (!spend(reader.symbols.size() + writer.symbols.size())) return false;
    const std::set<std::string_view> known(reader.symbols.begin(), reader.symbols.end());
    std::string missing;
    for (const std::string& symbol : writer.symbols) {
      if (!known.contains(symbol) && missing.size() < 200) missing += (missing.empty() ? "" : ", ") + symbol;
    }
    return missing.empty() || tell(kMissingEnumSymbols, Place{&place, "symbols"},
                                   reader.described() + " without " + missing, writer.described());
  }

  // A record that contains itself is compatible unless something else in it is not. What was found on that condition
  // is forgotten when it does not hold.
  bool compare_records(const Schema& reader, const Schema& writer, const Place& place) {
    if (!assumed_.insert({&reader, &writer}).second) return true;
    const std::size_t since = trail_.size();
    trail_.emplace_back(&reader, &writer);
    if (both(compare_names(reader, writer, place), compare_fields(reader, writer, place))) return true;
    for (std::size_t at = since; at < trail_.size(); ++at) assumed_.erase(trail_[at]);
    trail_.resize(since);
    return false;
  }

  bool compare_fields(const Schema& reader, const Schema& writer, const Place& place) {
    FieldsByName& by_name = fields_[writer.full_name()];
    if (by_name.empty()) {
      for (const Field& field : writer.fields) by_name.emplace(field.name, &field);
    }
    bool all = true;
    for (std::size_t at = 0; at < reader.fields.size(); ++at) {
      const Field& field = reader.fields[at];
      if (!spend(1)) return false;
      const Place here = {&place, "fields", at, field.name};
      if (const Field* written = find_field(by_name, field)) {
        all &= compare(*field.type, *written->type, Place{&here, "type"});
      } else if (!field.default_value) {
        all &= tell(kReaderFieldMissingDefaultValue, here, field.type->described(), "no such field");
      }
    }
    return all;
  }

  static const Field* find_field(const FieldsByName& written, const Field& field) {
    if (const Field* same = find_or(written, field.name)) return same;
    for (const std::string& alias : field.aliases) {
      if (const Field* renamed = find_or(written, alias)) return renamed;
    }
    return nullptr;
  }

  std::size_t steps_left_ = 300'000;
  std::vector<Conflict> told_;
  std::set<Pair> assumed_;
  std::vector<Pair> trail_;
  std::map<std::string, FieldsByName> fields_;  // of the writer's records, by full name
};

}  // namespace

Result<std::vector<Conflict>> find_incompatibilities(const Schema& reader, const Schema& writer) {
  Comparison comparison;
  const bool compatible = comparison.compare(reader, writer, {});
  if (comparison.is_exhausted()) {
    return fail(Errc::kInvalidRequest, "these two schemas are too complex to be compared");
  }
  return compatible ? std::vector<Conflict>() : comparison.take();
}

}  // namespace dohle::registry::avro
