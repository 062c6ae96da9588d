// Reads Avro's binary encoding into an application's objects. The bytes are untrusted.
#include <cmath>
#include <utility>

#include <absl/container/inlined_vector.h>
#include <base/ascii.h>
#include <base/scoped_value.h>
#include <fmt/format.h>
#include <formats/avro/binary.h>

#include "avro_plan.h"
#include "avro_values.h"

namespace dohle::v1::structs {
namespace {

class AvroReader final : public AvroInput {
 public:
  // Nulls and empty records take no bytes, so the number of values needs a limit of its own.
  AvroReader(const AvroPlan& plan, std::string_view bytes) : plan_(plan), values_left_(1000 + 16 * bytes.size()) {
    cursor = cursor_of(bytes);
  }

  void value(const AvroNode& node, Visitor read) {
    const ScopedValue depth(depth_, next_depth());
    node_ = node.type == Type::kUnion ? node.branches[take(&In::take_index, node.branches.size())] : &node;
    if (node_->is_mismatch) fail_avro(avro::describe_mismatch(*node_->own, *node_->wire));
    read(*this);
  }

  [[nodiscard]] bool is_null() const override { return node_->type == Type::kNull; }
  [[nodiscard]] bool is_array() const override { return node_->type == Type::kArray; }
  [[nodiscard]] bool is_string() const override { return node_->own->type == Type::kString; }
  [[nodiscard]] std::string_view key() const override { return key_; }
  [[nodiscard]] std::size_t alternative(std::size_t count) const override {
    const std::size_t index = node_->alternative(count);
    if (index == kAvroAbsent) reject("any type of the std::variant");
    return index;
  }

  bool boolean() override {
    if (node_->type != Type::kBoolean) reject("a bool");
    return take(&In::take_bool);
  }

  std::int64_t integer() override {
    if (node_->type != Type::kInt && node_->type != Type::kLong) reject("an integer");
    return take(&In::take_long);
  }

  std::int64_t ordinal() override {
    if (node_->type != Type::kEnum) return integer();
    plan_.check_own_symbols(*node_);
    return static_cast<std::int64_t>(symbol());
  }

  std::size_t symbol() {
    const std::size_t written = take(&In::take_index, node_->own_symbols.size());
    if (node_->own_symbols[written] == kAvroAbsent) {
      fail_avro(fmt::format("{} has no symbol {}", node_->own->described(), node_->wire->symbols[written]));
    }
    return node_->own_symbols[written];
  }

  double number(double max) override {
    if (node_->type == Type::kInt || node_->type == Type::kLong) return static_cast<double>(integer());
    if (node_->type == Type::kFloat) return take(&In::take_float);
    if (node_->precision > 0) return *parse_number<double>(decimal().to_string());
    if (node_->type != Type::kDouble) reject("a number");
    const double wide = take(&In::take_double);
    if (std::isfinite(wide) && std::abs(wide) > max) fail_avro(fmt::format("{} does not fit a float", wide));
    return wide;
  }

  std::string_view text() override {
    if (node_->type == Type::kEnum) return node_->own->symbols[symbol()];
    if (node_->type == Type::kFixed) return as_text(take(&In::take_bytes, node_->wire->size));
    if (node_->type != Type::kString && node_->type != Type::kBytes) reject("a string or bytes");
    const std::string_view bytes = as_text(take(&In::take_counted));
    if (is_string()) require_utf8(bytes);
    return bytes;
  }

  Decimal decimal() override {
    if (node_->precision == 0) reject("a Decimal, which needs a valid logical type decimal");
    return decode_decimal(text(), *node_);
  }

  std::int64_t time(AvroTimeUnit unit) override { return convert_ticks(integer(), node_->time, unit); }

  void items(Visitor each) override {
    if (!is_array()) reject("a sequence");
    const AvroNode& item = *node_->items;
    for_each_item(Type::kArray, [&] { value(item, each); });
  }

  void entries(Visitor each) override {
    const AvroNode& node = *node_;
    if (node.type == Type::kMap) return for_each_item(Type::kMap, [&] { value(*node.items, each); });
    object([&](AvroInput&) {
      for (const AvroNode::Field& one : node.fields) field(one.name, each);
    });
  }

  void object(Visitor fields) override {
    const AvroNode& node = *node_;
    if (node.type != Type::kRecord && node.type != Type::kMap) reject("a struct or map");
    const ScopedValue frame(frame_, Frame{.node = &node, .first_start = starts_.size()});
    const ScopedValue slot(cursor.slot, node.slots.data());
    starts_.resize(frame_.first_start + node.slots.size());
    starts_[frame_.first_start] = cursor.next;
    fields(*this);
    seek_field(node.wire->fields.size());
    if (node.type == Type::kMap) skip(*node.wire);
    starts_.resize(frame_.first_start);
  }

  void field(std::string_view name, Visitor read) override {
    const AvroNode& node = *frame_.node;
    if (node.type == Type::kMap) return map_entry(name, read);
    const std::size_t index = name == cursor.slot->name ? cursor.slot->field : node.find_field(name, frame_.next_field);
    if (index == kAvroAbsent) plan_.reject_unmatched(node, name);
    frame_.next_field = index + 1;
    const AvroNode::Field& found = node.fields[index];
    if (found.wire_index == kAvroAbsent) return at_avro_path(name, [&] { default_value(found, read); });
    seek_field(found.wire_index);
    key_ = name;
    at_avro_path(name, [&] { value(*found.node, read); });
    cursor.slot = &node.slots[found.wire_index + 1];
    starts_[frame_.first_start + found.wire_index + 1] = cursor.next;
  }

 private:
  using Type = avro::Type;
  using In = avro::BinaryReader;
  static constexpr AvroSlot kInsideField{};
  struct Frame {
    const AvroNode* node = nullptr;
    std::size_t first_start = 0;
    std::size_t next_field = 0;
  };

  // `next` is never null, which marks an unknown start.
  static AvroCursor<const char> cursor_of(std::string_view bytes) {
    const char* start = bytes.empty() ? "" : bytes.data();
    return {start, start + bytes.size(), &kInsideField};
  }

  template <typename T, typename... Parameters>
  T take(dohle::Result<T> (In::*decode)(Parameters...), auto... arguments) {
    In in(as_bytes(std::string_view(cursor.next, cursor.end)));
    const dohle::Result<T> result = (in.*decode)(arguments...);
    if (!result) fail_avro(result.error().message);
    cursor.next = cursor.end - in.left().size();
    return *result;
  }

  [[noreturn]] void reject(std::string_view target) const {
    fail_avro(fmt::format("{} cannot be read as {}", node_->wire->described(), target));
  }

  std::size_t next_depth() {
    if (values_left_ == 0 || depth_ >= kMaxAvroDepth) fail_avro("the value is too large");
    --values_left_;
    return depth_ + 1;
  }

  void default_value(const AvroNode::Field& missing, Visitor read) {
    if (!missing.encoded_default) fail_avro("the default does not fit the field's type");
    const ScopedValue in(cursor, cursor_of(*missing.encoded_default));
    const ScopedValue budget(values_left_, std::size_t{SIZE_MAX});  // the plan has bounded it
    key_ = missing.name;
    value(*missing.node, read);
  }

  // Each search has the same budget; object() charges the map once.
  void map_entry(std::string_view name, Visitor read) {
    const AvroNode& item = *frame_.node->items;
    const ScopedValue budget(values_left_, values_left_);
    seek_field(0);
    for_each_item(Type::kMap, [&] { key_ == name ? value(item, read) : skip(*item.wire); });
  }

  // Moves to a field of the open record from the nearest known start, and notes the start of each field that it skips.
  void seek_field(std::size_t wire_index) {
    const char** starts = &starts_[frame_.first_start];
    const AvroSlot* reached = std::exchange(cursor.slot, &kInsideField);
    if (reached != &kInsideField) starts[reached - frame_.node->slots.data()] = cursor.next;
    std::size_t known = wire_index;
    while (starts[known] == nullptr) --known;
    cursor.next = starts[known];
    while (known < wire_index) {
      const avro::Field& skipped = frame_.node->wire->fields[known];
      at_avro_path(std::string_view(skipped.name), [&] { skip(*skipped.type); });
      starts[++known] = cursor.next;
    }
  }

  template <typename Work>
  void for_each_item(Type container, const Work& work) {
    std::size_t index = 0;
    while (std::int64_t count = take(&In::take_block)) {
      for (; count > 0; --count) {
        if (container == Type::kArray) {
          at_avro_path(index++, work);
          continue;
        }
        key_ = as_text(take(&In::take_counted));
        require_utf8(key_);
        at_avro_path(key_, work);
      }
    }
  }

  void skip(const avro::Schema& schema) {
    const ScopedValue depth(depth_, next_depth());
    switch (schema.type) {
      case Type::kNull:
        return;
      case Type::kBoolean:
        return void(take(&In::take_bool));
      case Type::kInt:
      case Type::kLong:
      case Type::kEnum:
        return void(take(&In::take_long));
      case Type::kFloat:
        return void(take(&In::take_float));
      case Type::kDouble:
        return void(take(&In::take_double));
      case Type::kFixed:
        return void(take(&In::take_bytes, schema.size));
      case Type::kBytes:
      case Type::kString:
        return void(take(&In::take_counted));
      case Type::kArray:
      case Type::kMap:
        return for_each_item(schema.type, [&] { skip(*schema.items); });
      case Type::kUnion:
        return skip(*schema.branches[take(&In::take_index, schema.branches.size())]);
      case Type::kRecord:
        for (const avro::Field& one : schema.fields) skip(*one.type);
    }
  }

  const AvroPlan& plan_;
  std::size_t depth_ = 0;
  std::size_t values_left_;
  const AvroNode* node_ = nullptr;
  std::string_view key_;
  Frame frame_;
  absl::InlinedVector<const char*, 96> starts_;  // of the fields of all open records; null if unknown
};

}  // namespace

void AvroPlan::read(std::string_view bytes, AvroInput::Visitor visit) const {
  AvroReader(*this, bytes).value(nodes_.front(), visit);
}

}  // namespace dohle::v1::structs
