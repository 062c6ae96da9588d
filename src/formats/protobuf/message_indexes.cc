#include "protobuf/message_indexes.h"

#include <algorithm>
#include <bit>
#include <cstdlib>
#include <limits>

#include <base/log.h>
#include <fmt/format.h>
#include <formats/avro/binary.h>

#include "protobuf/validation.h"

namespace dohle::registry::protobuf {
namespace {

constexpr std::size_t kMaxCandidates = 32;  // each costs a pass over the record
constexpr std::int64_t kMaxIndexes = 100;
constexpr std::string_view kAmbiguityAdvice =
    "serializers count map fields differently; register a new version that declares nested messages before them";

// An environment variable, because it has to reach every reader: tools, servers and the client library.
constexpr const char* kGuessVariable = "DOHLE_GUESS_PROTOBUF_MESSAGE";

bool may_guess_message() {
  const char* value = std::getenv(kGuessVariable);
  return value != nullptr && std::string_view(value) == "true";
}

// Numbers are written as Avro writes them. The first message of a file is a single zero.
std::string encode_indexes(std::span<const int> path) {
  if (path.size() == 1 && path.front() == 0) return {'\0'};
  std::string out;
  avro::append_long(out, std::ssize(path));
  for (const int index : path) avro::append_long(out, index);
  return out;
}

auto no_such_message() { return fail(Errc::kMalformed, "the message indexes name no message of the schema"); }

}  // namespace

Result<const MessageIndexes::Type*> MessageIndexes::take(Bytes& body) const {
  avro::BinaryReader reader(body);
  const std::int64_t count = reader.take_long().value_or(-1);
  const std::int64_t first = count == 0 ? 0 : reader.take_long().value_or(-1);
  if (count < 0 || count > kMaxIndexes || first < 0 || first >= file_->message_type_count()) return no_such_message();
  if (count <= 1) {
    body = reader.left();
    return file_->message_type(static_cast<int>(first));
  }
  std::vector<int> path{static_cast<int>(first)};
  while (std::ssize(path) < count) {
    const auto index = reader.take_index(std::numeric_limits<int>::max());
    if (!index) return no_such_message();
    path.push_back(static_cast<int>(*index));
  }
  body = reader.left();
  DOHLE_ASSIGN(const Choice choice, choose(path, body));
  if (choice.alternative != nullptr && std::has_single_bit(++ambiguous_records_)) {
    log::warn("protobuf", "Ambiguous message indexes: reading a record as {}, but it may be a {}: {}",
              choice.type->full_name(), choice.alternative->full_name(), kAmbiguityAdvice);
  }
  return choice.type;
}

Result<std::string> MessageIndexes::prepend(const Type& type, std::string_view message) const {
  if (type.containing_type() == nullptr) {
    const int index = type.index();
    return encode_indexes({&index, 1}) += message;
  }
  for (const bool in_source_order : {false, true}) {
    if (in_source_order && counting_ != IndexCounting::kUnknown) break;
    const std::vector<int> path = path_of(type, in_source_order);
    const Result<Choice> read = choose(path, as_bytes(message));
    if (read && read->type == &type) return encode_indexes(path) += message;
  }
  return fail(Errc::kMalformed,
              fmt::format("no message indexes identify this {}: {}", type.full_name(), kAmbiguityAdvice));
}

Result<MessageIndexes::Choice> MessageIndexes::choose(std::span<const int> path, Bytes message) const {
  const std::vector<const Type*> types = candidates(path);
  if (types.empty()) return no_such_message();
  if (types.size() == 1) return Choice{types.front()};
  // Release 1.1 always read this type. On request, it wins a tie under a schema that 1.1 may have stored.
  const Type* guess = counting_ == IndexCounting::kUnknown ? type_in_source_order(path) : nullptr;
  const Type* previous = guess != nullptr && may_guess_message() ? guess : nullptr;
  const auto ambiguous = [&](const Type& one, const Type& other) {
    const std::string risk = guess == previous
                                 ? ""
                                 : fmt::format("; with {}=true in the environment, it is read as {} if that fits",
                                               kGuessVariable, guess->full_name());
    return fail(Errc::kMalformed, fmt::format("the message indexes are ambiguous, and can mean {} or {}: {}{}",
                                              one.full_name(), other.full_name(), kAmbiguityAdvice, risk));
  };
  if (types.size() > kMaxCandidates) {
    if (previous == nullptr) return ambiguous(*types[0], *types[1]);
    return Choice{previous, types[types[0] == previous ? 1 : 0]};
  }
  std::vector<std::pair<Fit, const Type*>> ranked;
  ranked.reserve(types.size());
  for (const Type* type : types) ranked.emplace_back(fit_of(*type, message), type);
  std::ranges::sort(ranked, {}, [previous](const auto& one) { return std::pair(one.first, one.second != previous); });
  const auto [best_fit, best] = ranked[0];
  const auto [next_fit, next] = ranked[1];
  if (best_fit == next_fit && best != previous) return ambiguous(*best, *next);
  return Choice{best, best_fit == next_fit || next_fit != Fit::kInvalid ? next : nullptr};
}

// Stops above kMaxCandidates, possibly before the end of the path.
std::vector<const MessageIndexes::Type*> MessageIndexes::candidates(std::span<const int> path) const {
  std::vector<const Type*> types{file_->message_type(path.front())};
  for (const int index : path.subspan(1)) {
    for (const Type* parent : std::exchange(types, {})) {
      const NestedTypes* nested = nested_types_of(*parent);
      const int generated = nested == nullptr ? 0 : nested->generated;
      const int declared = parent->nested_type_count() - generated;
      const bool is_exact = counting_ == IndexCounting::kDeclared && index < declared;
      for (int at = is_exact ? index : std::max(index - generated, 0); at <= index && at < declared; ++at) {
        if (!parent->nested_type(at)->options().map_entry()) types.push_back(parent->nested_type(at));
        if (types.size() > kMaxCandidates) return types;
      }
    }
  }
  return types;
}

// Null if there is none, or if it is a map entry.
const MessageIndexes::Type* MessageIndexes::type_in_source_order(std::span<const int> path) const {
  const Type* type = file_->message_type(path.front());
  for (const int index : path.subspan(1)) {
    if (index >= type->nested_type_count()) return nullptr;
    const NestedTypes* nested = nested_types_of(*type);
    type = nested == nullptr ? type->nested_type(index)
                             : type->FindNestedTypeByName(nested->names.at(static_cast<std::size_t>(index)));
  }
  return type->options().map_entry() ? nullptr : type;
}

std::vector<int> MessageIndexes::path_of(const Type& type, bool in_source_order) const {
  const Type* parent = type.containing_type();
  if (parent == nullptr) return {type.index()};
  std::vector<int> path = path_of(*parent, in_source_order);
  const NestedTypes* nested = in_source_order ? nested_types_of(*parent) : nullptr;
  path.push_back(nested == nullptr
                     ? type.index()
                     : static_cast<int>(std::ranges::find(nested->names, type.name()) - nested->names.begin()));
  return path;
}

const NestedTypes* MessageIndexes::nested_types_of(const Type& parent) const {
  const auto found = order_->by_message.find(parent.full_name());
  return found == order_->by_message.end() ? nullptr : &found->second;
}

}  // namespace dohle::registry::protobuf
