#include <formats/avro/plain_json.h>

#include <algorithm>
#include <cmath>
#include <utility>

#include <base/hex.h>
#include <base/text_encoding.h>
#include <fmt/compile.h>
#include <fmt/format.h>
#include <formats/avro/binary.h>
#include <formats/avro/logical_types.h>

namespace dohle::registry::avro {
namespace {

template <typename T>
Json shortest_fraction(T value) {
  if (std::isnan(value)) return "NaN";
  if (std::isinf(value)) return value > 0 ? "Infinity" : "-Infinity";
  std::string text = fmt::format(FMT_COMPILE("{}"), value);
  if (!text.contains('.') && !text.contains('e')) text += ".0";
  return Json::number(std::move(text));
}

class PlainPrinter {
 public:
  PlainPrinter(std::string& out, Bytes bytes, Unions unions)
      : out_(out), reader_(bytes), unions_(unions), values_left_(1000 + (16 * bytes.size())) {}

  Result<> print(const Schema& schema, std::size_t depth, bool names_type = false) {
    // An array of nulls takes no bytes, and a record may contain itself.
    if (values_left_ == 0 || depth > kMaxJsonDepth) return fail(Errc::kMalformed, "the value is too large");
    --values_left_;
    switch (schema.type) {
      case Type::kNull:
        out_ += "null";
        return {};
      case Type::kBoolean:
        return with(reader_.take_bool(), [&](bool value) { out_ += value ? "true" : "false"; });
      case Type::kInt:
      case Type::kLong:
        return with(reader_.take_long(), [&](std::int64_t value) { print_integer(schema, value); });
      case Type::kFloat:
        return with(reader_.take_float(), [&](float value) { fraction_json(value).dump_to(out_); });
      case Type::kDouble:
        return with(reader_.take_double(), [&](double value) { fraction_json(value).dump_to(out_); });
      case Type::kFixed:
        return with(reader_.take_bytes(schema.size), [&](Bytes value) { print_bytes(schema, as_text(value)); });
      case Type::kBytes:
        return with(reader_.take_counted(), [&](Bytes value) { print_bytes(schema, as_text(value)); });
      case Type::kString:
        return with(reader_.take_counted(), [&](Bytes value) { print_string(as_text(value)); });
      case Type::kEnum:
        return with(reader_.take_index(schema.symbols.size()),
                    [&](std::size_t at) { print_string(schema.symbols[at]); });
      case Type::kArray:
      case Type::kMap:
        return print_items(schema, depth + 1);
      case Type::kUnion:
        return print_branch(schema, depth + 1);
      case Type::kRecord:
        return print_record(schema, depth + 1, names_type);
    }
    return fail(Errc::kMalformed, "an invalid type");
  }

  [[nodiscard]] Bytes left() const { return reader_.left(); }

 private:
  template <typename T, typename Print>
  static Result<> with(const Result<T>& taken, const Print& print) {
    if (!taken) return fail(taken.error());
    print(*taken);
    return {};
  }

  void print_string(std::string_view text) {
    bool needs_escapes = false;
    std::uint8_t bits = 0;
    for (const char c : text) {
      needs_escapes |= static_cast<std::uint8_t>(c) < ' ' || c == '"' || c == '\\';
      bits |= static_cast<std::uint8_t>(c);
    }
    if (needs_escapes || (bits >= 0x80 && valid_utf8_size(text) != text.size()))
      return append_quoted(out_, replace_invalid_utf8(text));
    out_ += '"';
    out_ += text;
    out_ += '"';
  }

  void print_name(std::string_view name) {
    if (out_.back() != '{') out_ += ',';
    print_string(name);
    out_ += ':';
  }

  void print_integer(const Schema& schema, std::int64_t value) {
    if (const std::string_view type = schema.properties.empty() ? "" : logical_type(schema); is_temporal(type)) {
      out_ += '"';
      if (append_temporal(out_, type, value)) return out_.push_back('"');
      out_.pop_back();
    }
    const fmt::format_int text(value);
    out_.append(text.data(), text.size());
  }

  void print_bytes(const Schema& schema, std::string_view bytes) {
    const std::string_view type = logical_type(schema);
    if (type == "decimal" && append_decimal(out_, bytes, schema.integer_property("scale", 0))) return;
    append_quoted(out_, type == "uuid" ? hex_uuid(bytes) : text_of_bytes(bytes));
  }

  Result<> print_items(const Schema& schema, std::size_t depth) {
    const bool is_map = schema.type == Type::kMap;
    out_ += is_map ? '{' : '[';
    for (bool has_items = true; has_items;) {
      DOHLE_ASSIGN(std::int64_t count, reader_.take_block());
      for (has_items = count > 0; count > 0; --count) {
        if (is_map) {
          DOHLE_TRY(with(reader_.take_counted(), [&](Bytes key) { print_name(as_text(key)); }));
        } else if (out_.back() != '[') {
          out_ += ',';
        }
        DOHLE_TRY(print(*schema.items, depth));
      }
    }
    out_ += is_map ? '}' : ']';
    return {};
  }

  Result<> print_branch(const Schema& schema, std::size_t depth) {
    DOHLE_ASSIGN(const std::size_t at, reader_.take_index(schema.branches.size()));
    const Schema& branch = *schema.branches[at];
    if (unions_ == Unions::kPlain || branch.type == Type::kNull)
      return print(branch, depth, needs_type_member(schema, branch));
    out_ += '{';
    print_name(union_tag(branch));
    DOHLE_TRY(print(branch, depth));
    out_ += '}';
    return {};
  }

  Result<> print_record(const Schema& schema, std::size_t depth, bool names_type) {
    out_ += '{';
    if (names_type) {
      print_name(kTypeMember);
      print_string(schema.full_name());
    }
    for (const Field& field : schema.fields) {
      print_name(field.name);
      DOHLE_TRY(print(*field.type, depth));
    }
    out_ += '}';
    return {};
  }

  std::string& out_;
  BinaryReader reader_;
  Unions unions_;
  std::size_t values_left_;
};

}  // namespace

bool needs_type_member(const Schema& union_schema, const Schema& branch) {
  const auto is_other_record = [&branch](const Schema* one) { return one != &branch && one->type == Type::kRecord; };
  return branch.type == Type::kRecord && std::ranges::any_of(union_schema.branches, is_other_record);
}

Result<Bytes> append_plain_json(std::string& out, const Schema& schema, Bytes bytes, Unions unions) {
  PlainPrinter printer(out, bytes, unions);
  DOHLE_TRY(printer.print(schema, 0));
  return printer.left();
}

Json fraction_json(float value) { return shortest_fraction(value); }
Json fraction_json(double value) { return shortest_fraction(value); }

}  // namespace dohle::registry::avro
