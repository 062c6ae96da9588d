// Reads and changes the settings that make a topic a mirror topic; see mirror_link.h.
#pragma once

#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include <client/admin.h>
#include <mirror/preserving/mirror_link.h>

namespace dohle::mirror {

using LinkedTopics = std::map<std::string, LinkedTopic, std::less<>>;

// Of those of the topics that the admin's metadata has, as one broker, or any, knows them. `has_offsets` is not set.
[[nodiscard]] runtime::Task<client::Answer<LinkedTopics>> describe_links(client::Admin& admin,
                                                                         std::vector<std::string> names,
                                                                         std::optional<std::int32_t> broker = {});
// Whether `copy` is a mirror of the topic that has this name on the source now.
[[nodiscard]] bool is_mirror_of(const LinkedTopic& copy, const client::ClusterMetadata& source, std::string_view name);
// Sets both settings in one step. An empty value removes the setting.
[[nodiscard]] runtime::Task<client::Answer<>> set_link(client::Admin& admin, std::string name,
                                                       std::string mirror_source, std::string promoted_from);

struct Links {
  LinkedTopics copied;                // as on the target
  std::vector<std::string> problems;  // a sentence for each of the other topics
};
// Makes the topics mirror topics on the target, where decide_link() allows it. Both admins have their metadata.
[[nodiscard]] runtime::Task<client::Answer<Links>> link_topics(client::Admin& source, client::Admin& target,
                                                               std::vector<std::string> names, bool may_fail_back);

}  // namespace dohle::mirror
