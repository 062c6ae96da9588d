// Finds out whether ACLs hide topics or groups. A broker omits them from its listings without an error, but rejects a
// request that names one, whether or not it exists.
#pragma once

#include <functional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include <client/admin.h>

namespace dohle::mirror {

// A name that stands for all names with this prefix.
[[nodiscard]] std::string probe_name(std::string_view prefix);

// The names and prefixes in a regular expression's alternatives. A dot without a quantifier is taken literally.
struct PatternNames {
  std::vector<std::string> names;     // of those that match one name
  std::vector<std::string> prefixes;  // of all matches of each other one
};
[[nodiscard]] PatternNames names_of_pattern(std::string_view pattern);

// Those of the names that the client may not describe.
[[nodiscard]] runtime::Task<client::Answer<std::set<std::string>>> find_hidden_topics(client::Admin& admin,
                                                                                      std::vector<std::string> names);

struct NameFilters {
  std::vector<std::string> topic_patterns;
  std::vector<std::string> group_patterns;
  // These also apply the exclusions.
  std::function<bool(std::string_view)> copies_topic;
  std::function<bool(std::string_view)> copies_group;
  std::string_view copier = "mirror";  // the subject of sentences about the filters; a literal
};
// A sentence for each topic or group that the filters select and that ACLs hide, or for each filter for which this
// cannot be ruled out. `source` has the metadata of all topics. `candidates` are topics that it may have.
[[nodiscard]] runtime::Task<client::Answer<std::vector<std::string>>> find_hidden_names(
    client::Admin& source, const NameFilters& filters, std::set<std::string> candidates);

}  // namespace dohle::mirror
