// The audit log in a Kafka topic, which may belong to any cluster.
#pragma once

#include <memory>
#include <string>

#include <security/audit_log.h>

namespace dohle::client {

// For AuditEnvironment::open_topic. Blocks while it reads key stores, but connects only with the first write, which
// also creates the topic if it is missing. kInvalidConfig names the setting.
[[nodiscard]] Result<std::unique_ptr<security::AuditOutput>> open_audit_topic(runtime::Shard& shard,
                                                                              security::AuditTopic topic);

// The audit log of a server that has no node id: its instance is the host's name. See AuditLog::open.
[[nodiscard]] Result<std::unique_ptr<security::AuditLog>> open_audit_log(runtime::Shards& shards, std::string service,
                                                                         const PropertyMap& settings,
                                                                         std::string cluster = {});

}  // namespace dohle::client
