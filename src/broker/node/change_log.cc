#include "node/change_log.h"

#include <set>

#include <fmt/format.h>

#include <base/log.h>
#include <broker/config/server_config.h>
#include <broker/config/setting.h>
#include <placement/settings.h>

namespace dohle::broker {
namespace {

using metadata::ConfigMap;
using metadata::ConfigResource;
using metadata::ConfigResourceType;
using metadata::TopicImage;

std::string partition_count(const TopicImage& topic) {
  return fmt::format("{} partition{}", topic.partitions.size(), topic.partitions.size() == 1 ? "" : "s");
}

// "" for what has no settings of this kind.
std::string title(const ConfigResource& resource) {
  switch (resource.type) {
    case ConfigResourceType::kTopic:
      return "topic " + resource.name;
    case ConfigResourceType::kBroker:
      return resource.name.empty() ? "all brokers" : "broker " + resource.name;
    case ConfigResourceType::kGroup:
      return "group " + resource.name;
    case ConfigResourceType::kClientMetrics:
      return "client metrics " + resource.name;
    default:
      return {};
  }
}

bool is_public(ConfigResourceType type, std::string_view key) {
  using config::Table;
  const Table table = type == ConfigResourceType::kTopic    ? Table::kTopic
                      : type == ConfigResourceType::kGroup  ? Table::kGroup
                      : type == ConfigResourceType::kBroker ? Table::kServer
                                                            : Table::kClientMetrics;
  const auto* setting = config::find_setting(table, config::without_listener_prefix(key).value_or(key));
  return setting != nullptr && !setting->sensitive();
}

std::string differences(ConfigResourceType type, const ConfigMap& before, const ConfigMap& after) {
  std::set<std::string_view> keys;
  for (const auto& [key, value] : before) keys.insert(key);
  for (const auto& [key, value] : after) keys.insert(key);
  keys.erase(placement::kRecentMovesSetting);  // it is long, and changes with every move
  std::vector<std::string> out;
  for (const std::string_view key : keys) {
    const auto old = before.find(key);
    const auto now = after.find(key);
    if (now == after.end()) {
      out.push_back(fmt::format("{} is no longer set", key));
    } else if (old == before.end() || old->second != now->second) {
      out.push_back(fmt::format("{}={}", key, is_public(type, key) ? now->second : "(hidden)"));
    }
  }
  return fmt::format("{}", fmt::join(out, ", "));
}

// Warns of dynamic broker settings that have no effect, as startup does for those in the file.
void warn_of_ignored_settings(const metadata::MetadataUpdate& update) {
  for (const ConfigResource& resource : update.changes->configs) {
    if (resource.type != ConfigResourceType::kBroker) continue;
    const ConfigMap& before = update.previous->configs().of(resource);
    for (const auto& [key, value] : update.image->configs().of(resource)) {
      if (const auto old = before.find(key); old != before.end() && old->second == value) continue;
      if (const auto warning = config::dynamic_setting_warning(key)) {
        log::warn("config", "{} (set for {})", *warning, title(resource));
      }
    }
  }
}

}  // namespace

std::vector<std::string> changes_in_words(const metadata::MetadataUpdate& update) {
  std::vector<std::string> out;
  std::set<std::string> told;  // topics whose settings came or went with them
  const auto settings_of = [&update](const ConfigResource& resource) {
    return differences(resource.type, update.previous->configs().of(resource), update.image->configs().of(resource));
  };
  for (const auto& [id, partitions] : update.changes->topics) {
    const TopicImage* before = update.previous->topics().find(id);
    const TopicImage* after = update.image->topics().find(id);
    if (before == nullptr && after != nullptr) {
      const std::string settings = settings_of({ConfigResourceType::kTopic, after->name});
      out.push_back(fmt::format("Topic {} was created with {}{}{}.", after->name, partition_count(*after),
                                settings.empty() ? "" : " and ", settings));
      told.insert(after->name);
    } else if (before != nullptr && after == nullptr) {
      out.push_back(fmt::format("Topic {} was deleted.", before->name));
      told.insert(before->name);
    } else if (before != nullptr && before->partitions.size() != after->partitions.size()) {
      out.push_back(
          fmt::format("Topic {} has {}, {} before.", after->name, partition_count(*after), before->partitions.size()));
    }
  }
  for (const ConfigResource& resource : update.changes->configs) {
    if (title(resource).empty() || (resource.type == ConfigResourceType::kTopic && told.contains(resource.name))) {
      continue;
    }
    if (const std::string text = settings_of(resource); !text.empty()) {
      out.push_back(fmt::format("Settings of {}: {}.", title(resource), text));
    }
  }
  return out;
}

ChangeLog::ChangeLog(metadata::ShardMetadata& metadata) : metadata_(metadata) {
  metadata_.add_listener(this);
  listening_ = true;
}

ChangeLog::~ChangeLog() { metadata_.remove_listener(this); }

void ChangeLog::on_metadata_update(const metadata::MetadataUpdate& update) {
  if (!listening_) return;
  warn_of_ignored_settings(update);
  if (!log::enabled("broker", log::Level::kInfo)) return;
  for (const std::string& sentence : changes_in_words(update)) log::info("broker", "{}", sentence);
}

}  // namespace dohle::broker
