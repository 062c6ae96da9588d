#include <formats/item_pairs.h>

#include <algorithm>
#include <iterator>
#include <map>
#include <string_view>
#include <tuple>

namespace dohle::registry {
namespace {

using Positions = std::vector<std::size_t>;

std::vector<std::string_view> sorted_item_fields(std::string_view text) {
  std::vector<std::string_view> fields;
  while (!text.empty()) {
    const std::size_t end = std::min(text.find_first_of(",\n"), text.size());
    fields.push_back(text.substr(0, end));
    text.remove_prefix(std::min(end + 1, text.size()));
  }
  std::ranges::sort(fields);
  return fields;
}

struct ItemCandidate {
  std::size_t shared_fields;
  std::size_t distance;
  std::size_t from;
  std::size_t to;
};

// The most similar first, and among those the nearest.
std::vector<ItemCandidate> ranked_candidates(std::span<const std::string> original, const Positions& unused,
                                             std::span<const std::string> edited, const Positions& changed) {
  std::vector<std::vector<std::string_view>> new_fields;
  for (const std::size_t to : changed) new_fields.push_back(sorted_item_fields(edited[to]));
  std::vector<ItemCandidate> candidates;
  for (const std::size_t from : unused) {
    const auto old_fields = sorted_item_fields(original[from]);
    for (std::size_t at = 0; const std::size_t to : changed) {
      std::vector<std::string_view> shared;
      std::ranges::set_intersection(old_fields, new_fields[at++], std::back_inserter(shared));
      candidates.push_back({shared.size(), std::max(from, to) - std::min(from, to), from, to});
    }
  }
  std::ranges::sort(candidates, [](const ItemCandidate& a, const ItemCandidate& b) {
    return std::tie(b.shared_fields, a.distance, a.to, a.from) < std::tie(a.shared_fields, b.distance, b.to, b.from);
  });
  return candidates;
}

// Returns the positions in `original` that have no equal item.
Positions pair_equal_items(std::span<const std::string> original, std::span<const std::string> edited,
                           ItemPairs& pairs) {
  std::multimap<std::string_view, std::size_t> moved;
  for (std::size_t at = 0; at < original.size(); ++at) {
    if (original.size() == edited.size() && original[at] == edited[at]) {
      pairs.sources[at] = at;
    } else {
      moved.emplace(original[at], at);
    }
  }
  for (std::size_t at = 0; at < edited.size(); ++at) {
    const auto found = moved.lower_bound(edited[at]);
    if (!pairs.sources[at] && found != moved.end() && found->first == edited[at])
      pairs.sources[at] = moved.extract(found).mapped();
  }
  Positions unused;
  for (const auto& [text, at] : moved) unused.push_back(at);
  std::ranges::sort(unused);
  return unused;
}

}  // namespace

ItemPairs pair_items(std::span<const std::string> original, std::span<const std::string> edited) {
  constexpr std::size_t kMaxCandidates = 10'000;
  ItemPairs pairs;
  pairs.sources.resize(edited.size());
  const Positions unused = pair_equal_items(original, edited, pairs);
  Positions changed;
  for (std::size_t at = 0; at < edited.size(); ++at) {
    if (!pairs.sources[at]) changed.push_back(at);
  }
  const bool is_resized = original.size() != edited.size();
  if (unused.size() * changed.size() > kMaxCandidates) {
    for (std::size_t at = 0; at < std::min(unused.size(), changed.size()); ++at)
      pairs.sources[changed[at]] = unused[at];
    pairs.is_ambiguous = is_resized;
    return pairs;
  }
  for (auto candidates = ranked_candidates(original, unused, edited, changed); !candidates.empty();) {
    const ItemCandidate best = candidates.front();
    pairs.sources[best.to] = best.from;
    const auto competes = [&best](const ItemCandidate& other) {
      return other.from == best.from || other.to == best.to;
    };
    const auto is_tied = [&](const ItemCandidate& other) {
      return competes(other) && other.shared_fields == best.shared_fields;
    };
    pairs.is_ambiguous |= is_resized && std::ranges::count_if(candidates, is_tied) > 1;
    std::erase_if(candidates, competes);
  }
  return pairs;
}

}  // namespace dohle::registry
