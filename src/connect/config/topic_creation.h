// How the topics of a source are made: topic.creation.default.* and the settings of topic.creation.groups, as Kafka's
// workers have them (KIP-158).
#pragma once

#include <optional>
#include <string>

#include <connect/config.h>
#include <dohle/admin.h>

namespace dohle::connect {

// By the first group that takes the topic in; the rest, and what a group does not say, is by default. Nothing: the
// connector says nothing of topics, and the brokers make them.
[[nodiscard]] std::optional<v1::NewTopic> topic_settings(const PropertyMap& connector, const std::string& topic);
[[nodiscard]] ConfigErrors check_topic_creation(const PropertyMap& connector);
[[nodiscard]] bool is_of_topic_creation(std::string_view key);

}  // namespace dohle::connect
