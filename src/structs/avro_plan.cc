#include "avro_plan.h"

#include <algorithm>
#include <map>
#include <utility>

#include <fmt/format.h>

namespace dohle::v1::structs {
namespace {

template <typename Range, typename Predicate>
std::size_t index_where(const Range& range, const Predicate& matches) {
  const auto found = std::ranges::find_if(range, matches);
  return found == range.end() ? kAvroAbsent : static_cast<std::size_t>(found - range.begin());
}

std::size_t null_branch_of(const avro::Schema& schema) {
  return index_where(schema.branches, [](const avro::Schema* one) { return one->type == avro::Type::kNull; });
}

// The branch of the application's union that is written as `wire`.
std::size_t written_branch(const avro::Schema& own, const avro::Schema& wire) {
  const std::size_t index = avro::reader_branch(own, wire);
  if (index != kAvroAbsent && own.branches[index]->type == wire.type) return index;
  return index_where(own.branches,
                     [&](const auto* one) { return one->type == wire.type && avro::matches(wire, *one); });
}

// The writer's unit and scale say what a number means. The reader's apply only if the writer has none.
void plan_logical_type(AvroNode& node) {
  const avro::Schema& schema = avro::logical_type(*node.wire).empty() ? *node.own : *node.wire;
  const std::string_view name = avro::logical_type(schema);
  if (name == "decimal") {
    node.precision = schema.integer_property("precision", 0);
    node.scale = schema.integer_property("scale", 0);
  }
  node.time.is_point = !name.starts_with("time-");
  if (name == "date") node.time.tick_ns = 86'400'000'000'000;
  if (name.ends_with("-millis")) node.time.tick_ns = 1'000'000;
  if (name.ends_with("-micros")) node.time.tick_ns = 1000;
  if (name.ends_with("-nanos")) node.time.tick_ns = 1;
}

AvroScalar scalar_of(const AvroNode& node) {
  if (node.is_mismatch) return AvroScalar::kNone;
  if (node.type == avro::Type::kBoolean) return AvroScalar::kBoolean;
  if (node.type == avro::Type::kInt) return AvroScalar::kInt;
  if (node.type == avro::Type::kLong) return AvroScalar::kLong;
  if (node.type == avro::Type::kFloat) return AvroScalar::kFloat;
  if (node.type == avro::Type::kDouble) return AvroScalar::kDouble;
  return node.type == avro::Type::kString ? AvroScalar::kString : AvroScalar::kNone;
}

// Works through a queue, because schemas can be recursive and deep.
class AvroPlanner {
 public:
  AvroPlanner(std::deque<AvroNode>& nodes, bool writes) : nodes_(nodes), writes_(writes) {}

  void run(const avro::Schema& wire, const avro::Schema& own) {
    node_for(wire, own);
    for (std::size_t done = 0; done < nodes_.size();) complete(nodes_[done++]);
    for (AvroNode& node : nodes_) plan_slots(node);
  }

 private:
  void charge(std::size_t bytes) {
    bytes_left_ -= std::min(bytes, bytes_left_);
    if (bytes_left_ == 0) fail_avro("the schema or its defaults are too large");
  }

  const AvroNode* node_for(const avro::Schema& wire, const avro::Schema& own) {
    charge(sizeof(AvroNode));
    const AvroNode*& node = known_[{&wire, &own}];
    if (node == nullptr) node = &nodes_.emplace_back(AvroNode{.type = wire.type, .wire = &wire, .own = &own});
    return node;
  }

  void complete(AvroNode& node) {
    const avro::Schema& wire = *node.wire;
    if (wire.type == avro::Type::kUnion) {
      for (const avro::Schema* branch : wire.branches) node.branches.push_back(node_for(*branch, *node.own));
      node.null_branch = null_branch_of(wire);
      return;
    }
    if (node.own->type == avro::Type::kUnion) select_own_branch(node);
    if (writes_ && wire.type != node.own->type) node.own = &wire;
    node.is_mismatch = !writes_ && !avro::matches(*node.own, wire);
    if (node.is_mismatch) return;
    plan_logical_type(node);
    if (wire.items != nullptr) node.items = node_for(*wire.items, *node.own->items);
    plan_symbols(node);
    writes_ ? plan_written_fields(node) : plan_read_fields(node);
  }

  void select_own_branch(AvroNode& node) const {
    const avro::Schema& wire = *node.wire;
    const auto& branches = node.own->branches;
    node.own_branch_count = branches.size();
    node.own_null_branch = null_branch_of(*node.own);
    node.own_branch = writes_ ? written_branch(*node.own, wire) : avro::reader_branch(*node.own, wire);
    if (node.own_branch != kAvroAbsent) node.own = branches[node.own_branch];
  }

  void plan_symbols(AvroNode& node) {
    charge(node.wire->symbols.size() * sizeof(std::size_t));
    for (const std::string& symbol : node.wire->symbols) {
      node.own_symbols.push_back(writes_ ? avro::find_symbol(*node.own, symbol)
                                         : avro::reader_symbol(*node.own, symbol));
    }
  }

  void plan_read_fields(AvroNode& node) {
    const auto& written = node.wire->fields;
    for (const avro::Field& field : node.own->fields) {
      const std::size_t index = avro::writer_field(field, written);
      if (index != kAvroAbsent) {
        node.fields.push_back({field.name, node_for(*written[index].type, *field.type), index});
      } else if (field.default_value) {
        node.fields.push_back({field.name, node_for(*field.type, *field.type), index, encode_default(field)});
      }
    }
  }

  void plan_written_fields(AvroNode& node) {
    for (const avro::Field& field : node.wire->fields) {
      const std::size_t index = avro::writer_field(field, node.own->fields);
      // An alias does not take a member from a field that still has its name.
      const bool is_own = index != kAvroAbsent && (node.own->fields[index].name == field.name ||
                                                   std::ranges::count(node.wire->fields, node.own->fields[index].name,
                                                                      &avro::Field::name) == 0);
      const avro::Field& own = is_own ? node.own->fields[index] : field;
      node.fields.push_back({own.name, node_for(*field.type, *own.type), node.fields.size(), encode_default(field)});
    }
  }

  void plan_slots(AvroNode& node) {
    if (node.is_mismatch || (node.type != avro::Type::kRecord && node.type != avro::Type::kMap)) return;
    charge(node.wire->fields.size() * sizeof(AvroSlot));
    node.slots.resize(node.wire->fields.size() + 1);
    for (std::size_t index = 0; index < node.fields.size(); ++index) {
      const AvroNode::Field& field = node.fields[index];
      if (field.wire_index == kAvroAbsent) continue;
      const AvroNode& type = *field.node;
      const bool is_nullable = type.branches.size() == 2 && type.null_branch == 0 && !type.branches[0]->is_mismatch;
      node.slots[field.wire_index] = {field.name, index, scalar_of(is_nullable ? *type.branches[1] : type),
                                      is_nullable};
    }
  }

  std::optional<std::string> encode_default(const avro::Field& field) {
    auto bytes = avro::encode_default(field, bytes_left_);
    charge(0);
    return bytes;
  }

  std::deque<AvroNode>& nodes_;
  const bool writes_;
  std::map<std::pair<const avro::Schema*, const avro::Schema*>, const AvroNode*> known_;
  std::size_t bytes_left_ = std::size_t{64} << 20U;
};

}  // namespace

std::size_t AvroNode::find_field(std::string_view name, std::size_t hint) const {
  if (hint < fields.size() && fields[hint].name == name) return hint;
  return index_where(fields, [&](const Field& field) { return field.name == name; });
}

std::size_t AvroNode::alternative(std::size_t count) const {
  if (count == own_branch_count || own_branch == kAvroAbsent) return own_branch;
  if (count + 1 != own_branch_count || own_null_branch == kAvroAbsent) {
    fail_avro(fmt::format("the std::variant has {} types, but the schema has {}", count, own_branch_count));
  }
  if (own_branch == own_null_branch) return kAvroAbsent;
  return own_branch > own_null_branch ? own_branch - 1 : own_branch;
}

AvroPlan::AvroPlan(Document wire, Document own, Direction direction, Warn warn)
    : wire_(std::move(wire)), own_(std::move(own)), direction_(direction), warn_(std::move(warn)) {
  AvroPlanner(nodes_, direction == Direction::kWrite).run(wire_->root(), own_->root());
}

void AvroPlan::check_own_symbols(const AvroNode& node) const {
  if (node.own != node.wire) return;
  if (wire_ != own_ && direction_ == Direction::kWrite) {
    fail_avro(fmt::format("the application's schema lacks {}, so the symbol of a C++ enum is unknown",
                          node.wire->described()));
  }
  if (wire_ != own_ || !warn_ || has_reported_symbols_.exchange(true)) return;
  warn_(fmt::format("The serde has no schema, so a C++ enum changes its meaning if a writer reorders {}",
                    node.wire->described()));
}

void AvroPlan::reject_unmatched(const AvroNode& record, std::string_view name) const {
  constexpr std::size_t kMaxNameBytes = 200;  // the keys of a map that is written as a record are data
  const bool is_own = std::ranges::count(record.own->fields, name, &avro::Field::name) > 0;
  const bool needs_default = direction_ == Direction::kRead && (is_own || record.own == record.wire);
  fail_avro(fmt::format("{} schema of {} has no field {:?}; {}, or leave the member out of json_fields()",
                        is_own || record.own == record.wire ? "the writer's" : "the application's",
                        record.wire->full_name(), name.substr(0, kMaxNameBytes),
                        needs_default ? "give it a default in the application's schema" : "add it"));
}

}  // namespace dohle::v1::structs
