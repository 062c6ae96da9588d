// How registry_serde() maps C++ types to Avro's binary encoding. Applications use nothing here directly.
//
// json_fields() runs for every value, so it may pass temporaries or choose its fields at run time.
#pragma once

#include <algorithm>
#include <chrono>
#include <concepts>
#include <cstddef>
#include <cstdint>
#include <cstring>
#include <iterator>
#include <limits>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>
#include <variant>

#include <dohle/json.h>
#include <dohle/serializer.h>
#include <dohle/structs/avro_scalars.h>
#include <dohle/structs/decimal.h>
#include <dohle/version.h>

namespace dohle::DOHLE_V1::structs {

// Calls a function on an object that it does not own.
template <typename Stream>
class AvroVisitor {
 public:
  template <typename F>
    requires(!std::same_as<F, AvroVisitor>)
  AvroVisitor(const F& function)  // NOLINT(google-explicit-constructor)
      : function_(&function), call_([](const void* own, Stream& stream) { (*static_cast<const F*>(own))(stream); }) {}
  void operator()(Stream& stream) const { call_(function_, stream); }

 private:
  const void* function_;
  void (*call_)(const void*, Stream&);
};

struct AvroTimeUnit {
  std::int64_t tick_ns = 0;
  bool is_point = false;  // a date or timestamp, as opposed to a time of day
};

// Fails the current value. The reader or writer adds its path.
[[noreturn]] void fail_avro(const std::string& reason);

// Reads the current value, whose union is already resolved. A call that does not fit its type throws.
class AvroInput {
 public:
  using Visitor = AvroVisitor<AvroInput>;
  virtual ~AvroInput() = default;

  [[nodiscard]] virtual bool is_null() const = 0;
  [[nodiscard]] virtual bool is_array() const = 0;
  [[nodiscard]] virtual bool is_string() const = 0;
  // The index in a std::variant of `count` types.
  [[nodiscard]] virtual std::size_t alternative(std::size_t count) const = 0;
  virtual bool boolean() = 0;
  virtual std::int64_t integer() = 0;
  virtual std::int64_t ordinal() = 0;
  virtual double number(double max) = 0;
  virtual std::string_view text() = 0;
  virtual Decimal decimal() = 0;
  virtual std::int64_t time(AvroTimeUnit unit) = 0;
  virtual void items(Visitor each) = 0;
  // For a record or map. `each` calls key() before it reads the value.
  virtual void entries(Visitor each) = 0;
  [[nodiscard]] virtual std::string_view key() const = 0;
  // For a record or map. `fields` calls field(), in any order; it throws for an unknown name.
  virtual void object(Visitor fields) = 0;
  virtual void field(std::string_view name, Visitor read) = 0;

  AvroCursor<const char> cursor;
};

// Writes the current value. A call that does not fit its type throws.
class AvroOutput {
 public:
  using Visitor = AvroVisitor<AvroOutput>;
  virtual ~AvroOutput() = default;

  // These three select the branch of a union; the calls below are made inside `write`.
  virtual void null() = 0;
  virtual void alternative(std::size_t index, std::size_t count, Visitor write) = 0;
  virtual void first_fit(Visitor write) = 0;

  [[nodiscard]] virtual bool is_array() const = 0;
  [[nodiscard]] virtual bool is_string() const = 0;
  virtual void boolean(bool value) = 0;
  virtual void integer(Decimal::Unscaled value) = 0;
  virtual void ordinal(std::int64_t value) = 0;
  virtual void number(double value) = 0;
  virtual void text(std::string_view value) = 0;
  virtual void decimal(Decimal value) = 0;
  virtual void time(std::int64_t ticks, AvroTimeUnit unit) = 0;
  virtual void items(std::size_t count, Visitor next) = 0;
  virtual void object(Visitor fields) = 0;
  virtual void field(std::string_view name, Visitor write) = 0;

  AvroCursor<char> cursor;
};

template <typename T>
concept IsByteRange = requires(T& range) { range.data(); } && sizeof(typename T::value_type) == 1 &&
                      !std::same_as<typename T::value_type, bool> &&
                      (std::integral<typename T::value_type> || std::same_as<typename T::value_type, std::byte>);

template <typename D>
constexpr AvroTimeUnit avro_time_unit(bool is_point) {
  static_assert(std::integral<typename D::rep>, "a time in Avro needs an integer number of ticks");
  return {std::chrono::nanoseconds(D(1)).count(), is_point};
}

template <typename T>
T narrow_avro(std::int64_t value) {
  const Decimal::Unscaled wide = value;
  if (wide < std::numeric_limits<T>::min() || wide > std::numeric_limits<T>::max()) {
    fail_avro(std::to_string(value) + " is outside the range of the C++ type");
  }
  return static_cast<T>(value);
}

template <typename T>
void read_avro(AvroInput& in, T& out);

template <typename T>
void read_avro_range(AvroInput& in, T& out) {
  const auto require_size = [&](std::size_t size) {
    if (size != out.size()) fail_avro("the C++ type needs a length of " + std::to_string(out.size()));
  };
  if constexpr (IsByteRange<T>) {
    if (!in.is_array()) {
      const std::string_view bytes = in.text();
      if constexpr (!IsFixedArray<T>) out.resize(bytes.size());
      require_size(bytes.size());
      if (!bytes.empty()) std::memcpy(out.data(), bytes.data(), bytes.size());
      return;
    }
  }
  std::size_t count = 0;
  if constexpr (!IsFixedArray<T>) out.clear();
  in.items([&](AvroInput&) {
    typename T::value_type item{};
    read_avro(in, item);
    put_item(out, count++, std::move(item));
  });
  if constexpr (IsFixedArray<T>) require_size(count);
}

template <typename T>
void read_avro(AvroInput& in, T& out) {
  if constexpr (std::same_as<T, bool>) {
    out = in.boolean();
  } else if constexpr (std::integral<T>) {
    out = narrow_avro<T>(in.integer());
  } else if constexpr (std::floating_point<T>) {
    out = static_cast<T>(in.number(std::numeric_limits<T>::max()));
  } else if constexpr (std::same_as<T, std::string>) {
    out = in.text();
  } else if constexpr (HasJsonFields<T>) {
    // Inlined, so that the name is compared as a constant.
    auto field = [&](std::string_view name, auto& member) __attribute__((always_inline)) {
      if constexpr (requires { read_avro_slot(in.cursor, member); }) {
        if (name == in.cursor.slot->name && read_avro_slot(in.cursor, member)) return;
      }
      in.field(name, [&](AvroInput&) { read_avro(in, member); });
    };
    in.object([&](AvroInput&) { T::json_fields(out, field); });
  } else if constexpr (std::is_enum_v<T>) {
    out = static_cast<T>(narrow_avro<std::underlying_type_t<T>>(in.ordinal()));
  } else if constexpr (std::same_as<T, Decimal>) {
    out = in.decimal();
  } else if constexpr (std::same_as<T, Uuid>) {
    if (!in.is_string()) return read_avro_range(in, out.bytes);
    const Result<T> parsed = T::parse(in.text());
    if (!parsed) fail_avro(parsed.error().message);
    out = *parsed;
  } else if constexpr (IsTimePoint<T>) {
    using D = typename T::duration;
    out = T(D(narrow_avro<typename D::rep>(in.time(avro_time_unit<D>(true)))));
  } else if constexpr (IsDuration<T>) {
    out = T(narrow_avro<typename T::rep>(in.time(avro_time_unit<T>(false))));
  } else if constexpr (std::same_as<T, std::monostate>) {
    if (!in.is_null()) fail_avro("only null can be read as std::monostate");
  } else if constexpr (IsVariant<T>) {
    emplace_alternative(out, in.alternative(std::variant_size_v<T>), [&](auto& value) { read_avro(in, value); });
  } else if constexpr (requires { out.has_value(); }) {
    in.is_null() ? out.reset() : read_avro(in, out.emplace());
  } else if constexpr (requires { typename T::mapped_type; }) {
    out.clear();
    in.entries([&](AvroInput&) { read_avro(in, out[std::string(in.key())]); });
  } else {
    read_avro_range(in, out);
  }
}

template <typename T>
void write_avro(AvroOutput& out, const T& value);

// For a value whose branch has been selected.
template <typename T>
void write_avro_branch(AvroOutput& out, const T& value) {
  [[maybe_unused]] auto field = [&](std::string_view name, const auto& member) __attribute__((always_inline)) {
    if constexpr (requires { write_avro_slot(out.cursor, member); }) {
      if (name == out.cursor.slot->name && write_avro_slot(out.cursor, member)) return;
    }
    out.field(name, [&](AvroOutput&) { write_avro(out, member); });
  };
  if constexpr (std::same_as<T, bool>) {
    out.boolean(value);
  } else if constexpr (std::integral<T>) {
    out.integer(value);
  } else if constexpr (std::floating_point<T>) {
    out.number(value);
  } else if constexpr (std::same_as<T, std::string>) {
    out.text(value);
  } else if constexpr (HasJsonFields<T>) {
    out.object([&](AvroOutput&) { T::json_fields(value, field); });
  } else if constexpr (std::is_enum_v<T>) {
    out.ordinal(static_cast<std::int64_t>(value));
  } else if constexpr (std::same_as<T, Decimal>) {
    out.decimal(value);
  } else if constexpr (std::same_as<T, Uuid>) {
    out.is_string() ? out.text(value.to_string()) : write_avro_branch(out, value.bytes);
  } else if constexpr (IsTimePoint<T>) {
    out.time(value.time_since_epoch().count(), avro_time_unit<typename T::duration>(true));
  } else if constexpr (IsDuration<T>) {
    out.time(value.count(), avro_time_unit<T>(false));
  } else if constexpr (requires { typename T::mapped_type; }) {
    out.object([&](AvroOutput&) {
      for (const auto& entry : value) field(entry.first, entry.second);
    });
  } else {
    if constexpr (IsByteRange<T>) {
      if (!out.is_array()) return out.text({reinterpret_cast<const char*>(value.data()), value.size()});
    }
    auto next = value.begin();
    out.items(static_cast<std::size_t>(std::distance(next, value.end())),
              [&](AvroOutput&) { write_avro<typename T::value_type>(out, *next++); });
  }
}

template <typename T>
void write_avro(AvroOutput& out, [[maybe_unused]] const T& value) {
  if constexpr (std::same_as<T, std::monostate>) {
    out.null();
  } else if constexpr (IsVariant<T>) {
    out.alternative(value.index(), std::variant_size_v<T>,
                    [&](AvroOutput&) { std::visit([&](const auto& held) { write_avro(out, held); }, value); });
  } else if constexpr (!HasJsonFields<T> && requires { value.has_value(); }) {
    value ? write_avro(out, *value) : out.null();
  } else {
    out.first_fit([&](AvroOutput&) { write_avro_branch(out, value); });
  }
}

}  // namespace dohle::DOHLE_V1::structs
