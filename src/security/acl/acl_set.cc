#include <security/acl_set.h>

#include <algorithm>
#include <array>
#include <functional>
#include <string>
#include <tuple>
#include <utility>

namespace dohle::security {
namespace {

// Orders the entries of one resource pattern, so that those of a principal are adjacent.
struct EntryOrder {
  static auto key(const Acl& acl) { return std::tie(acl.principal, acl.host, acl.operation, acl.permission); }
  bool operator()(const AclRef& a, const AclRef& b) const {
    const auto order = key(*a) <=> key(*b);
    return order == 0 ? a->id < b->id : order < 0;
  }
  bool operator()(const AclRef& a, const Acl& b) const { return key(*a) < key(b); }
  bool operator()(const AclRef& a, std::string_view principal) const { return a->principal < principal; }
};
using Entries = PersistentMap<AclRef, bool, EntryOrder>;  // a set: the values are not used

// The entries of one resource type. No map holds empty Entries.
struct TypeIndex {
  Entries wildcard;
  PersistentMap<std::string, Entries> literal;
  PersistentMap<std::string, Entries, std::greater<>> prefixed;  // descending: a name comes before its prefixes
};

constexpr std::size_t kResourceTypes = static_cast<std::size_t>(AclResource::kUser) + 1;

bool is_indexed(AclResource type) { return type >= AclResource::kTopic && type <= AclResource::kUser; }
bool is_indexed(const Acl& acl) {
  return is_indexed(acl.resource) && (acl.pattern == AclPattern::kLiteral || acl.pattern == AclPattern::kPrefixed);
}

template <typename Map>
const Entries* entries_in(const Map& map, std::string_view name) {
  const auto at = map.lower_bound(name);  // one comparison per level, where find() needs two
  return at != map.end() && (*at).key == name ? &(*at).value : nullptr;
}

// Calls `visit` for the entries of each prefix of `name`, longest first.
template <typename Visit>
void for_each_prefix(const TypeIndex& index, std::string_view name, const Visit& visit) {
  for (;;) {
    const auto at = index.prefixed.lower_bound(name);
    if (at == index.prefixed.end()) return;
    const std::string& key = (*at).key;
    auto shared = static_cast<std::size_t>(std::ranges::mismatch(name, key).in1 - name.begin());
    if (shared == key.size()) {
      visit((*at).value);
      if (shared == 0) return;
      --shared;
    }
    name = name.substr(0, shared);
  }
}

// Kafka compares a host without a slash as text with Java's form of the client's address, so "::1" matches nothing.
// An ALLOW keeps that meaning, so that a stored one grants no more than in Kafka. A DENY matches in any notation.
std::optional<IpNetwork> hosts_of(const Acl& acl) {
  if (acl.host.contains('/')) return IpNetwork::parse(acl.host);
  const auto address = IpAddress::parse(acl.host);
  if (!address || (acl.permission != AclPermission::kDeny && address->to_string() != acl.host)) return std::nullopt;
  return IpNetwork{.address = *address, .prefix_bits = address->bytes().size() * 8};
}

bool implies(AclOperation granted, AclOperation wanted) {
  using enum AclOperation;
  if (wanted == kDescribe) return granted == kRead || granted == kWrite || granted == kDelete || granted == kAlter;
  return wanted == kDescribeConfigs && granted == kAlterConfigs;
}

// Evaluates entries for one caller and operation.
class Evaluation {
 public:
  Evaluation(const Caller& caller, AclOperation operation, bool with_implied)
      : caller_(caller), operation_(operation), with_implied_(with_implied) {}

  AclMatch of(const Entries* entries) {
    if (entries == nullptr || entries->empty()) return AclMatch::kNoAcls;
    return std::max(of_principal(*entries, caller_.principal), of_principal(*entries, kWildcardPrincipal));
  }

  AclMatch of_prefixes(const TypeIndex& index, std::string_view name) {
    AclMatch result = AclMatch::kNoAcls;
    for_each_prefix(index, name, [&](const Entries& entries) { result = std::max(result, of(&entries)); });
    return result;
  }

 private:
  AclMatch of_principal(const Entries& entries, std::string_view principal) {
    AclMatch result = AclMatch::kNoMatch;
    for (auto at = entries.lower_bound(principal); at != entries.end() && (*at).key->principal == principal; ++at) {
      const StoredAcl& acl = *(*at).key;
      const bool allows = acl.permission == AclPermission::kAllow;
      const bool covers = acl.operation == operation_ || acl.operation == AclOperation::kAll ||
                          (allows && with_implied_ && implies(acl.operation, operation_));
      if (!covers || !matches_host(acl)) continue;
      if (!allows) return AclMatch::kDenied;
      result = AclMatch::kAllowed;
    }
    return result;
  }

  bool matches_host(const StoredAcl& acl) {
    if (!acl.hosts) return acl.host == kWildcard;
    if (!address_) address_ = IpAddress::parse(caller_.host);
    return address_ && acl.hosts->contains(*address_);
  }

  Caller caller_;
  AclOperation operation_;
  bool with_implied_;
  std::optional<IpAddress> address_;  // parsed on first use
};

}  // namespace

struct AclSet::Index {
  std::array<TypeIndex, kResourceTypes> types;
  [[nodiscard]] const TypeIndex& of(AclResource type) const { return types.at(static_cast<std::uint8_t>(type)); }
};

template <typename Change>
void AclSet::change_entries(const Acl& acl, const Change& change) {
  ++version_;
  if (!is_indexed(acl)) return;
  auto next = index_ ? std::make_shared<Index>(*index_) : std::make_shared<Index>();
  TypeIndex& index = next->types.at(static_cast<std::uint8_t>(acl.resource));
  const auto change_in = [&](auto& map) {
    const Entries* before = entries_in(map, acl.name);
    Entries entries = before == nullptr ? Entries() : *before;
    change(entries);
    if (entries.empty()) {
      map.erase(acl.name);
    } else {
      map.set(acl.name, std::move(entries));
    }
  };
  if (acl.pattern == AclPattern::kPrefixed) {
    change_in(index.prefixed);
  } else if (acl.name == kWildcard) {
    change(index.wildcard);
  } else {
    change_in(index.literal);
  }
  index_ = std::move(next);
}

void AclSet::add(const Uuid& id, Acl acl) {
  remove(id);
  const auto hosts = hosts_of(acl);
  const auto stored = std::make_shared<const StoredAcl>(StoredAcl{std::move(acl), id, hosts});
  by_id_.set(id, stored);
  change_entries(*stored, [&](Entries& entries) { entries.set(stored, true); });
}

void AclSet::remove(const Uuid& id) {
  const AclRef* found = by_id_.find(id);
  if (found == nullptr) return;
  const AclRef stored = *found;
  change_entries(*stored, [&](Entries& entries) { entries.erase(stored); });
  by_id_.erase(id);
}

bool AclSet::contains(const Acl& acl) const {
  if (!index_ || !is_indexed(acl)) return false;
  const TypeIndex& index = index_->of(acl.resource);
  const Entries* entries = acl.name == kWildcard ? &index.wildcard : entries_in(index.literal, acl.name);
  if (acl.pattern == AclPattern::kPrefixed) entries = entries_in(index.prefixed, acl.name);
  if (entries == nullptr) return false;
  const auto at = entries->lower_bound(acl);
  return at != entries->end() && EntryOrder::key(*(*at).key) == EntryOrder::key(acl);
}

// AclMatch is ordered by precedence, so results combine with std::max.
AclMatch AclSet::match(const Caller& caller, AclOperation operation, AclResource type, std::string_view name) const {
  if (!index_ || !is_indexed(type)) return AclMatch::kNoAcls;
  const TypeIndex& index = index_->of(type);
  Evaluation evaluation(caller, operation, true);
  return std::max({evaluation.of(&index.wildcard), evaluation.of(entries_in(index.literal, name)),
                   evaluation.of_prefixes(index, name)});
}

bool AclSet::allows_any(const Caller& caller, AclOperation operation, AclResource type) const {
  if (!index_ || !is_indexed(type)) return false;
  const TypeIndex& index = index_->of(type);
  Evaluation evaluation(caller, operation, false);
  const AclMatch wildcard = evaluation.of(&index.wildcard);
  if (wildcard >= AclMatch::kAllowed) return wildcard == AclMatch::kAllowed;
  const auto any_in = [&](const auto& map) {
    for (auto at = map.begin(); at != map.end(); ++at) {
      const bool allowed = evaluation.of(&(*at).value) == AclMatch::kAllowed;
      if (allowed && evaluation.of_prefixes(index, (*at).key) != AclMatch::kDenied) return true;
    }
    return false;
  };
  return any_in(index.prefixed) || any_in(index.literal);
}

}  // namespace dohle::security
