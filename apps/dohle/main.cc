// dohle, the complete program.
#include <array>

#include <validation/record_validator.h>

#include "dohle/backup_commands.h"
#include "dohle/command.h"
#include "dohle/connect.h"
#include "dohle/init_command.h"
#include "dohle/server_process.h"
#include "tools/doctor/recover.h"
#include "tools/doctor/restore_disks.h"
#include "tools/reassignment/balance.h"
#include "tools/tools.h"

namespace dohle::app {

namespace {

using enum CommandGroup;

int complete_any_command(const Arguments& arguments);

constexpr std::array kPlatformCommands{
    Command{kEveryday, "consume", "", "print, search or follow the records of a topic", run_consume},
    Command{kEveryday, "produce", "", "write lines to a topic, with its schema", run_produce},
    Command{kEveryday, "status", "", "list the problems of a cluster and its applications", run_status},
    Command{kEveryday, "completion", "", "print the completion script for bash, zsh or fish", complete_any_command},
    Command{kEveryday, "dev", "", "start a broker or the whole platform for development and tests", run_dev},
    Command{kOperations, "init", "", "write the certificates, passwords and settings of a secured cluster", run_init},
    Command{kResources, "topics", "kafka-topics", "list, show, create, set, delete", manage_topics},
    Command{kResources, "groups", "kafka-groups", "list, show, reset, mark, delete; for all types of groups", manage_groups},
    Command{kResources, "brokers", "", "list, show, set", manage_brokers},
    Command{kResources, "users", "", "list, show, create, set, delete", manage_users},
    Command{kResources, "acls", "kafka-acls", "list, create, delete", manage_acls},
    Command{kResources, "quotas", "", "list, set, delete", manage_quotas},
    Command{kResources, "schemas", "", "list, show, register, check, compatibility, delete", manage_schemas},
    Command{kResources, "connectors", "", "list, show, create, set, pause, resume, restart, delete", manage_connectors},
    Command{kResources, "apply", "", "make the resources match YAML files", run_apply},
    Command{kResources, "export", "", "write a cluster's topics, users, ACLs and quotas as YAML", run_export},
    Command{kServers, "console", "", "view and manage clusters in a browser", run_console},
    Command{kConnect, "connect-standalone", "", "start a standalone Connect worker, with connectors from files",
            run_connect_standalone},
    Command{kServers, "connect-distributed", "", "start a distributed Connect worker", run_connect_distributed},
    Command{kServers, "schema-registry", "schema-registry-start", "start a Schema Registry", run_schema_registry},
    Command{kServers, "rest-proxy", "kafka-rest-start", "start a REST proxy", run_rest_proxy},
    Command{kServers, "container", "", "configure and format a node in the container image", run_container},
    Command{kTopics, "console-share-consumer", "kafka-console-share-consumer",
            "print records as a member of a share group", run_console_share_consumer},
    Command{kTopics, "delete-records", "kafka-delete-records", "delete records up to given offsets",
            run_delete_records},
    Command{kGroups, "consumer-groups", "kafka-consumer-groups",
            "list, describe, reset and delete groups and their offsets", run_consumer_groups},
    Command{kGroups, "share-groups", "kafka-share-groups", "describe, reset and delete share groups", run_share_groups},
    Command{kGroups, "streams-groups", "kafka-streams-groups", "describe, reset and delete streams groups",
            run_streams_groups},
    Command{kGroups, "streams-application-reset", "kafka-streams-application-reset",
            "reset a Kafka Streams application", run_streams_application_reset},
    Command{kGroups, "transactions", "kafka-transactions", "list and describe transactions; abort hanging ones",
            run_transactions},
    Command{kCluster, "cluster", "kafka-cluster", "show the cluster id and endpoints; unregister nodes", run_cluster},
    Command{kCluster, "configs", "kafka-configs", "describe and alter configs, quotas and SCRAM credentials",
            run_configs},
    Command{kCluster, "features", "kafka-features", "describe, upgrade and downgrade features", run_features},
    Command{kCluster, "metadata-quorum", "kafka-metadata-quorum",
            "describe the controller quorum; add and remove controllers", run_metadata_quorum},
    Command{kOperations, "clients", "", "list who writes and reads each topic, with rates and errors", run_clients},
    Command{kOperations, "safe-to-stop", "", "check that a node can be stopped without making data unavailable",
            run_safe_to_stop},
    Command{kOperations, "balance", "",
            "show how evenly the brokers are loaded; apply, pause or cancel the balancer's plan", run_balance},
    Command{kCluster, "reassign-partitions", "kafka-reassign-partitions",
            "reassign partitions and change replication factors", run_reassign_partitions},
    Command{kCluster, "leader-election", "kafka-leader-election", "run a preferred or unclean leader election",
            run_leader_election},
    Command{kCluster, "client-metrics", "kafka-client-metrics", "manage client metrics subscriptions",
            run_client_metrics},
    Command{kCluster, "delegation-tokens", "kafka-delegation-tokens",
            "create, renew, expire and describe delegation tokens", run_delegation_tokens},
    Command{kOperations, "doctor", "", "check log directories, settings, alerts and dashboards, or a client's connection",
            run_monitoring_doctor},
    Command{kStorage, "log-dirs", "kafka-log-dirs", "show the size of partitions in log directories", run_log_dirs},
    Command{kStorage, "dump-log", "kafka-dump-log", "show what is in log segments, indexes and snapshots",
            run_dump_log},
    Command{kStorage, "metadata-shell", "kafka-metadata-shell", "browse a metadata snapshot", run_metadata_shell},
    Command{kOperations, "recover", "", "replay a crashed node's commit journal, so that Apache Kafka can start",
            run_recover},
    Command{kOperations, "restore-disks", "",
            "check a stopped node's restored directories, and prepare them for the start", run_restore_disks},
    Command{kOperations, "restore-records", "", "write records that a replica had to truncate back to a topic",
            run_restore_records},
    Command{kOperations, "mirror", "", "copy topics and groups to another cluster, and report when clients can switch",
            run_mirror},
    Command{kConnect, "connect-mirror-maker", "",
            "copy topics and groups between clusters, from a MirrorMaker 2 file", run_connect_mirror_maker},
    Command{kOperations, "backup", "", "back up a running cluster; list, verify and prune restore points", run_backup},
    Command{kOperations, "restore", "", "restore topics and groups from a backup, with the same offsets", run_restore},
    Command{kSchemas, "avro-console-producer", "kafka-avro-console-producer", "write lines of JSON with a schema",
            run_avro_console_producer},
    Command{kSchemas, "avro-console-consumer", "kafka-avro-console-consumer",
            "print records that have a schema as JSON", run_schema_console_consumer},
    Command{kSchemas, "json-schema-console-producer", "kafka-json-schema-console-producer", "the same with JSON Schema",
            run_json_schema_console_producer},
    Command{kSchemas, "json-schema-console-consumer", "kafka-json-schema-console-consumer",
            "print those records as JSON", run_schema_console_consumer},
    Command{kSchemas, "protobuf-console-producer", "kafka-protobuf-console-producer", "the same with Protobuf",
            run_protobuf_console_producer},
    Command{kSchemas, "protobuf-console-consumer", "kafka-protobuf-console-consumer", "print those records as JSON",
            run_schema_console_consumer},
    Command{kTesting, "producer-perf-test", "kafka-producer-perf-test", "measure producer throughput",
            run_producer_perf},
    Command{kTesting, "consumer-perf-test", "kafka-consumer-perf-test", "measure consumer throughput",
            run_consumer_perf},
    Command{kTesting, "share-consumer-perf-test", "kafka-share-consumer-perf-test", "measure share consumer throughput",
            run_share_consumer_perf},
    Command{kTesting, "e2e-latency", "kafka-e2e-latency", "measure end-to-end latency", run_e2e_latency},
    Command{kTesting, "verifiable-producer", "kafka-verifiable-producer",
            "produce integers and report the result of each send", run_verifiable_producer},
    Command{kTesting, "verifiable-consumer", "kafka-verifiable-consumer", "consume in a group and report each event",
            run_verifiable_consumer},
    Command{kTesting, "verifiable-share-consumer", "kafka-verifiable-share-consumer",
            "read as a member of a share group, and print its events", run_verifiable_share_consumer},
};

int complete_any_command(const Arguments& arguments) {
  return run_completion(arguments, all_commands(kPlatformCommands));
}

}  // namespace
}  // namespace dohle::app

int main(int argc, char** argv) {
  dohle::app::enable_schema_validation(dohle::validation::make_record_validator);
  return dohle::app::run_command_line(argc, argv, dohle::app::kPlatformCommands);
}
