// NodeSecurity: TLS and SASL of all listeners and outgoing connections of a node. It reloads a listener when its
// dynamic configuration or the content of its store files changes, and follows the listeners that are added and
// removed. On shard 0, unless stated otherwise.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <base/result.h>
#include <broker/config/node_config.h>
#include <metadata/publisher.h>
#include <runtime/shard.h>
#include <runtime/sync.h>
#include <security/options.h>
#include <transport/connection_security.h>

#include "authentication/credential_refresher.h"
#include "authentication/dynamic_settings.h"
#include "authentication/secured_listener.h"
#include "metrics/samples.h"

namespace dohle::broker {

class NodeSecurity final : public metadata::MetadataListener {
 public:
  // `jvm_options` is security::process_jvm_options(). Without `resolver`, dynamic settings cannot have variables.
  NodeSecurity(runtime::Shards& shards, const config::ServerConfig& config, std::string_view jvm_options,
               VariableResolver resolver = {});

  // Reads the stores and checks all settings. kInvalidConfig if a listener could not authenticate its clients as
  // configured, or the node could not connect to the others.
  [[nodiscard]] runtime::Task<Result<>> load();
  // After load() and before the first connection. `metadata` is by shard, and outlives stop().
  [[nodiscard]] Result<> start(const std::vector<metadata::ShardMetadata*>& metadata,
                               const std::string& metadata_log_dir);
  // Waits until the listeners have been reloaded with the dynamic configuration that is known so far. Fails with
  // kInvalidConfig if it cannot be applied and the node must not start. A controller starts with the listener closed.
  [[nodiscard]] runtime::Task<Result<>> wait_reloaded();
  // Calls `listen` now and after each reload, with the listeners that can be open. A secured listener is left out until
  // its settings have been loaded. A failed call is repeated, and why_closed() reports it. Returns the first result.
  using Listen = std::function<Result<>(const std::vector<config::Endpoint>&)>;
  [[nodiscard]] Result<> follow_listeners(Listen listen);
  [[nodiscard]] runtime::Task<void> stop();
  void on_metadata_update(const metadata::MetadataUpdate& update) override;

  // After load(). Null for PLAINTEXT.
  [[nodiscard]] transport::ListenerSecurityRef of_listener(std::string_view name) const;
  [[nodiscard]] const transport::ClientSecurityRef& to_controllers() const { return to_controllers_; }
  // A node that is only a controller and has no settings for the inter-broker listener uses those for controllers.
  [[nodiscard]] const transport::ClientSecurityRef& to_brokers() const { return to_brokers_; }
  // Null without TLS.
  [[nodiscard]] runtime::IoThread* file_thread() const { return file_thread_.get(); }

  // Whether the secured listeners could be reloaded with `after`. From any shard; another thread reads their stores
  // and CRLs. A change that only deletes passes `before_deletion`: variables that have no value may then remain, so
  // that they can be deleted one at a time.
  [[nodiscard]] runtime::Task<Result<>> validate(const config::NodeConfig& after,
                                                 const config::NodeConfig* before_deletion, std::int64_t now_ms) const;
  void add_samples(Samples& out) const;
  // The security options of the file and the environment. No I/O; also before load().
  [[nodiscard]] std::vector<security::OptionFinding> review_options() const;
  // Those of its dynamic settings that have no effect in `node`. No I/O; from any shard.
  [[nodiscard]] std::vector<security::OptionFinding> unused_dynamic_settings(const config::NodeConfig& node) const;
  // Why listeners reject all connections; empty if none does.
  [[nodiscard]] std::string why_closed() const;

 private:
  // What a listener was last loaded from, successfully or not.
  struct Source {
    PropertyMap tls;
    PropertyMap sasl;
    std::string files_digest;
    friend bool operator==(const Source&, const Source&) = default;
  };
  struct Entry {
    std::shared_ptr<SecuredListener> listener;  // shared with validate()
    Source source;
    Source stored;        // the settings of the last reload that has ended, with their variables
    std::string failure;  // why the listener is closed
  };
  // A reload in its blocking phase, which touches nothing else.
  struct Reload {
    ListenerSettings settings;
    DynamicVariables variables;
    Result<> accepted;  // whether the stored settings may be used at all
    bool was_closed = false;
    bool is_changed = false;
    std::optional<Result<SecuredListener::Prepared>> prepared;  // nothing: there is no change
  };

  using SecuredListeners = std::vector<std::shared_ptr<const SecuredListener>>;

  [[nodiscard]] Result<> add(const std::string& name, ListenerUse use);
  [[nodiscard]] std::shared_ptr<SecuredListener> make_listener(const ListenerSettings& settings,
                                                               const std::string& name, ListenerUse use);
  [[nodiscard]] runtime::Task<void> add_and_remove_entries();
  [[nodiscard]] Result<> update_ports();
  [[nodiscard]] CredentialRefresher::Servers sasl_servers() const;
  // The listeners in use that `after` keeps, and unloaded ones for those that it adds.
  [[nodiscard]] SecuredListeners listeners_for(const config::NodeConfig& after) const;
  [[nodiscard]] Source source_of(const ListenerSettings& settings) const;
  [[nodiscard]] runtime::Task<void> watch(runtime::Gate::Pass pass);
  [[nodiscard]] runtime::Task<void> reload_if_changed(Entry& entry);
  void start_stall_timer();
  void close_outdated_listeners();
  [[nodiscard]] Reload begin_reload(const Entry& entry) const;
  // Blocks; any thread.
  [[nodiscard]] Result<ListenerSettings> resolve(const DynamicVariables& variables, const std::string& listener) const;
  [[nodiscard]] Result<> check_listeners(const SecuredListeners& listeners, const config::NodeConfig& after,
                                         const config::NodeConfig* before_deletion, std::int64_t now_ms) const;
  void prepare_reload(Entry& entry, Reload& reload, std::int64_t now_ms) const;
  static void finish_reload(Entry& entry, Reload reload);
  void use_dynamic_settings(const metadata::MetadataImage& image);

  SecurityEnvironment environment_;
  VariableResolver resolver_;
  config::NodeConfig config_;
  PropertyMap file_settings_;         // unlike config_, for any thread
  config::TextMap invalid_settings_;  // stored for this node, but left out of config_
  // While the metadata is before this offset, config_ is from the node's own copy of the log, which is newer.
  std::optional<Offset> local_offset_;
  std::vector<Entry> entries_;               // after start(), only watch() adds and removes them
  std::vector<config::Endpoint> endpoints_;  // the listeners that entries_ was last matched to
  Listen listen_;
  std::string listen_failure_;
  transport::ClientSecurityRef to_controllers_;
  transport::ClientSecurityRef to_brokers_;
  metadata::ShardMetadata* metadata_ = nullptr;  // set while it is listened to
  runtime::StopSource* pause_ = nullptr;         // of watch()
  bool config_changed_ = false;
  runtime::TimerId stall_timer_{};  // runs while a reload reads files
  runtime::Gate gate_;
  CredentialRefresher refresher_{[this] { return sasl_servers(); }};
  std::unique_ptr<runtime::IoThread> file_thread_;
};

}  // namespace dohle::broker
