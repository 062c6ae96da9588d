// AvroPlan: the resolution of the schema of the bytes (`wire`) against the application's schema (`own`), computed once.
#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <dohle/structs/avro_fields.h>
#include <formats/avro/resolution.h>
#include <formats/avro/schema.h>

namespace dohle::v1::structs {

namespace avro = dohle::registry::avro;

inline constexpr std::size_t kAvroAbsent = avro::kNoMatch;
inline constexpr std::size_t kMaxAvroDepth = 600;

struct AvroNode {
  struct Field {
    std::string_view name;
    const AvroNode* node = nullptr;
    std::size_t wire_index = kAvroAbsent;
    std::optional<std::string> encoded_default = {};
  };

  avro::Type type = avro::Type::kNull;  // of `wire`
  const avro::Schema* wire = nullptr;
  const avro::Schema* own = nullptr;  // narrowed to the matching branch
  bool is_mismatch = false;           // fails only when a value reaches it
  AvroTimeUnit time = {};             // its tick is 0 for other types
  std::int64_t precision = 0;         // 0 unless it is a decimal
  std::int64_t scale = 0;
  const AvroNode* items = nullptr;
  std::vector<Field> fields = {};              // those of `own` for reading, of `wire` for writing
  std::vector<AvroSlot> slots = {};            // of a record or map, by wire index
  std::vector<std::size_t> own_symbols = {};   // by wire index
  std::vector<const AvroNode*> branches = {};  // by wire index
  std::size_t null_branch = kAvroAbsent;
  // The position in the application's union, that union's size, and the position of its null.
  std::size_t own_branch = 0;
  std::size_t own_branch_count = 1;
  std::size_t own_null_branch = kAvroAbsent;

  // The index of a field, or kAvroAbsent. It tries `hint` first, because structs usually follow the schema's order.
  [[nodiscard]] std::size_t find_field(std::string_view name, std::size_t hint) const;
  // The index in a std::variant of `count` types, which may omit null; kAvroAbsent if there is none.
  [[nodiscard]] std::size_t alternative(std::size_t count) const;
};

// Thread-safe. Its calls throw std::exception, with the path of the field that is at fault.
class AvroPlan {
 public:
  enum class Direction : bool { kRead, kWrite };
  using Document = std::shared_ptr<const avro::Document>;
  using Warn = std::function<void(const std::string& message)>;

  AvroPlan(Document wire, Document own, Direction direction, Warn warn = {});
  AvroPlan(const AvroPlan&) = delete;
  AvroPlan& operator=(const AvroPlan&) = delete;

  void read(std::string_view bytes, AvroInput::Visitor visit) const;
  // Appends to `out`.
  void write(std::string& out, AvroOutput::Visitor visit) const;
  // Fails for a member that `record` lacks, because it would be dropped or keep its initial value.
  [[noreturn]] void reject_unmatched(const AvroNode& record, std::string_view name) const;
  // A C++ enum holds positions in the application's schema. Fails or warns if that lacks the enum of `node`.
  void check_own_symbols(const AvroNode& node) const;

 private:
  Document wire_;
  Document own_;
  std::deque<AvroNode> nodes_;  // the root comes first
  Direction direction_;
  Warn warn_;
  mutable std::atomic<bool> has_reported_symbols_ = false;
};

}  // namespace dohle::v1::structs
