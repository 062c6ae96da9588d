// Writes an application's objects in Avro's binary encoding.
#include <algorithm>
#include <array>
#include <charconv>
#include <cmath>
#include <map>
#include <string>

#include <base/scoped_value.h>
#include <fmt/format.h>

#include "avro_plan.h"
#include "avro_values.h"

namespace dohle::v1::structs {
namespace {

// Appends to a string without the cost of std::string::push_back() for each byte. Until it is destroyed, the string has
// spare bytes at its end.
class AvroBuffer {
 public:
  AvroBuffer(std::string& text, AvroCursor<char>& cursor) : text_(text), cursor_(cursor) { grow(text.size(), 0); }
  AvroBuffer(const AvroBuffer&) = delete;
  AvroBuffer& operator=(const AvroBuffer&) = delete;
  ~AvroBuffer() { text_.resize(size()); }

  [[nodiscard]] std::size_t size() const { return text_.size() - cursor_.left(); }
  void append(std::string_view bytes) {
    if (cursor_.left() < bytes.size()) grow(size(), bytes.size());
    cursor_.next += bytes.copy(cursor_.next, bytes.size());
  }
  void append_number(auto value) {
    if (cursor_.left() < kMaxAvroNumberBytes) grow(size(), kMaxAvroNumberBytes);
    cursor_.next = encode_avro_scalar(cursor_.next, cursor_.end, value);
  }
  void append_long(std::int64_t value) { append_number(value); }
  // Removes and returns the bytes from `start` on.
  std::string take_from(std::size_t start) {
    std::string taken = text_.substr(start, size() - start);
    cursor_.next -= taken.size();
    return taken;
  }

 private:
  void grow(std::size_t used, std::size_t needed) {
    constexpr std::size_t kSpareBytes = 256;
    text_.resize(used + needed + kSpareBytes);
    cursor_.next = text_.data() + used;
    cursor_.end = text_.data() + text_.size();
  }

  std::string& text_;
  AvroCursor<char>& cursor_;
};

class AvroWriter final : public AvroOutput {
 public:
  AvroWriter(const AvroPlan& plan, std::string& out) : plan_(plan), out_(out, cursor) {}

  void value(const AvroNode& node, Visitor write) {
    if (depth_ >= kMaxAvroDepth) fail_avro("the value is nested too deeply");
    const ScopedValue depth(depth_, depth_ + 1);
    const ScopedValue current(node_, &node);
    write(*this);
  }

  void null() override {
    if (node_->null_branch != kAvroAbsent) return append_index(node_->null_branch);
    if (node_->type != Type::kNull) reject("null");
  }

  void alternative(std::size_t index, std::size_t count, Visitor write) override {
    if (node_->type != Type::kUnion && node_->alternative(count) == index) return write(*this);
    std::size_t found = kAvroAbsent;
    for (std::size_t at = 0; at < node_->branches.size(); ++at) {
      const AvroNode& one = *node_->branches[at];
      // Several branches match if their names differ only in the namespace.
      if (one.alternative(count) == index &&
          (found == kAvroAbsent || (one.own != one.wire && one.wire->full_name() == one.own->full_name())))
        found = at;
    }
    if (found != kAvroAbsent) return branch(found, write);
    reject(fmt::format("type {} of the std::variant", index));
  }

  void first_fit(Visitor write) override {
    if (node_->type != Type::kUnion) return write(*this);
    if (node_->branches.size() == 2 && node_->null_branch != kAvroAbsent) return branch(1 - node_->null_branch, write);
    try_branches(write);
  }

  [[gnu::noinline]] void try_branches(Visitor write) {
    const std::size_t start = out_.size();
    std::string reasons;
    for (std::size_t at = 0; at < node_->branches.size(); ++at) {
      try {
        if (at != node_->null_branch) return branch(at, write);
      } catch (const AvroError& error) {
        reasons.append("; ").append(std::string_view(error.what()).substr(0, 200));
        out_.take_from(start);
      }
    }
    fail_avro("the value fits no branch of the union" + reasons);
  }

  [[nodiscard]] bool is_array() const override { return node_->type == Type::kArray; }
  [[nodiscard]] bool is_string() const override { return node_->type == Type::kString; }

  void boolean(bool flag) override {
    if (node_->type != Type::kBoolean) reject("a bool");
    out_.append_number(flag);
  }

  void integer(Decimal::Unscaled whole) override {
    if (node_->type == Type::kFloat || node_->type == Type::kDouble) return number(static_cast<double>(whole));
    const bool fits = node_->type == Type::kInt
                          ? whole == static_cast<std::int32_t>(whole)
                          : node_->type == Type::kLong && whole == static_cast<std::int64_t>(whole);
    if (!fits) reject(Decimal{whole}.to_string());
    out_.append_long(static_cast<std::int64_t>(whole));
  }

  void ordinal(std::int64_t position) override {
    if (node_->type != Type::kEnum) return integer(position);
    plan_.check_own_symbols(*node_);
    const auto found = std::ranges::find(node_->own_symbols, static_cast<std::size_t>(position));
    if (position < 0 || found == node_->own_symbols.end()) reject(fmt::format("enumerator {}", position));
    out_.append_long(found - node_->own_symbols.begin());
  }

  void number(double real) override {
    if (node_->type == Type::kDouble) return out_.append_number(real);
    if (node_->type == Type::kFloat && std::isinf(static_cast<float>(real)) == std::isinf(real)) {
      return out_.append_number(static_cast<float>(real));
    }
    if (node_->precision > 0) {
      std::array<char, 400> digits{};  // enough for any double
      char* end = std::to_chars(digits.data(), digits.data() + digits.size(), real, std::chars_format::fixed).ptr;
      if (const auto parsed = Decimal::parse(std::string_view(digits.data(), end))) return decimal(*parsed);
    }
    if (std::trunc(real) != real || std::abs(real) >= 0x1p63) reject(fmt::format("{}", real));
    integer(static_cast<std::int64_t>(real));
  }

  void text(std::string_view bytes) override {
    if (node_->type == Type::kEnum) {
      const auto& symbols = node_->wire->symbols;
      const auto found = std::ranges::find(symbols, bytes);
      if (found == symbols.end()) reject(fmt::format("'{}'", bytes.substr(0, 100)));
      return out_.append_long(found - symbols.begin());
    }
    if (is_string()) require_utf8(bytes);
    if (is_string() || node_->type == Type::kBytes) {
      append_index(bytes.size());
    } else if (node_->type != Type::kFixed || std::ssize(bytes) != node_->wire->size) {
      reject(fmt::format("a string of {} bytes", bytes.size()));
    }
    out_.append(bytes);
  }

  void decimal(Decimal exact) override {
    if (node_->precision == 0) reject("a Decimal, which needs a valid logical type decimal,");
    text(encode_decimal(exact, *node_));
  }

  void time(std::int64_t ticks, AvroTimeUnit unit) override {
    constexpr std::int64_t kDayNs = 86'400'000'000'000;
    const std::int64_t converted = convert_ticks(ticks, unit, node_->time);
    if (!unit.is_point && (converted < 0 || converted >= kDayNs / node_->time.tick_ns)) {
      fail_avro("a time of day must be at least 0 and less than 24 hours");
    }
    integer(converted);
  }

  void items(std::size_t count, Visitor next) override {
    if (!is_array()) reject("a sequence");
    if (count > 0) append_index(count);
    for (std::size_t index = 0; index < count; ++index) at_avro_path(index, [&] { value(*node_->items, next); });
    append_index(0);
  }

  void object(Visitor fields) override {
    if (node_->type != Type::kRecord && node_->type != Type::kMap) reject("a struct or map");
    Frame frame;
    const ScopedValue current(frame_, &frame);
    const ScopedValue slot(cursor.slot, node_->slots.data());
    const std::size_t start = out_.size();
    fields(*this);
    if (node_->type == Type::kRecord) return finish_record();
    const std::string entries = out_.take_from(start);
    if (frame.entries > 0) append_index(frame.entries);
    out_.append(entries);
    append_index(0);
  }

  void field(std::string_view name, Visitor write) override {
    if (node_->type == Type::kMap) {
      require_utf8(name);
      append_index(name.size());
      out_.append(name);
      ++frame_->entries;
      return at_avro_path(name, [&] { value(*node_->items, write); });
    }
    const bool is_next = name == cursor.slot->name;
    const std::size_t index = is_next ? cursor.slot->field : node_->find_field(name, frame_->next_field);
    if (index == kAvroAbsent) plan_.reject_unmatched(*node_, name);
    frame_->next_field = index + 1;
    const std::size_t start = out_.size();
    at_avro_path(name, [&] { value(*node_->fields[index].node, write); });
    if (is_next) {
      ++cursor.slot;
    } else {
      frame_->deferred[index] = out_.take_from(start);
    }
  }

 private:
  using Type = avro::Type;
  struct Frame {
    std::size_t entries = 0;  // of a map
    std::size_t next_field = 0;
    std::map<std::size_t, std::string> deferred;  // fields that the struct lists earlier than the schema
  };

  [[noreturn]] void reject(std::string_view source) const {
    fail_avro(fmt::format("{} cannot be written as {}", source, node_->wire->described()));
  }

  void append_index(std::size_t index) { out_.append_long(static_cast<std::int64_t>(index)); }

  void branch(std::size_t index, Visitor write) {
    append_index(index);
    value(*node_->branches[index], write);
  }

  void finish_record() {
    for (std::size_t index = cursor.slot->field; index < node_->fields.size(); ++index) {
      const AvroNode::Field& next = node_->fields[index];
      if (const auto found = frame_->deferred.find(index); found != frame_->deferred.end()) {
        out_.append(found->second);
      } else if (next.encoded_default) {
        out_.append(*next.encoded_default);
      } else {
        at_avro_path(next.name, [] { fail_avro("it is missing from the struct, and has no valid default"); });
      }
    }
  }

  const AvroPlan& plan_;
  AvroBuffer out_;
  const AvroNode* node_ = nullptr;
  Frame* frame_ = nullptr;
  std::size_t depth_ = 0;
};

}  // namespace

void AvroPlan::write(std::string& out, AvroOutput::Visitor visit) const {
  AvroWriter(*this, out).value(nodes_.front(), visit);
}

}  // namespace dohle::v1::structs
