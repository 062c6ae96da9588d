package dohle.connect;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.io.File;
import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import org.apache.kafka.common.config.AbstractConfig;
import org.apache.kafka.common.config.ConfigDef;
import org.apache.kafka.common.utils.Time;
import org.apache.kafka.connect.connector.policy.ConnectorClientConfigOverridePolicy;
import org.apache.kafka.connect.errors.DataException;
import org.apache.kafka.connect.runtime.Worker;
import org.apache.kafka.connect.runtime.WorkerConfig;
import org.apache.kafka.connect.runtime.distributed.DistributedConfig;
import org.apache.kafka.connect.runtime.isolation.LoaderSwap;
import org.apache.kafka.connect.runtime.isolation.PluginUtils;
import org.apache.kafka.connect.runtime.rest.entities.ConfigInfos;
import org.apache.kafka.connect.runtime.rest.entities.ConnectorOffsets;
import org.apache.kafka.connect.runtime.rest.entities.Message;
import org.apache.kafka.connect.runtime.standalone.StandaloneConfig;
import org.apache.kafka.connect.runtime.standalone.StandaloneHerder;
import org.apache.kafka.connect.source.ConnectorTransactionBoundaries;
import org.apache.kafka.connect.source.ExactlyOnceSupport;
import org.apache.kafka.connect.source.SourceConnector;
import org.apache.kafka.connect.util.FutureCallback;

/** Apache's Worker, without a group, a REST server or internal topics. Thread-safe. */
final class EmbeddedWorker {
  final Catalog catalog;
  final KafkaInternals internals;
  final Worker worker;
  /** Validates, and keeps statuses and active topics in memory. It is never given a connector to manage. */
  final StandaloneHerder herder;
  /** Stays open, because the file has no name. */
  private OutputStream settingsFile;

  EmbeddedWorker(Catalog catalog, KafkaInternals internals, Map<String, String> given) {
    this.catalog = catalog;
    this.internals = internals;
    Map<String, String> settings = catalog.withBuiltIns(catalog.resolve(given));
    // Connector settings arrive resolved, and the REST API is the parent's.
    settings.keySet().removeIf(
        key -> key.matches("(config\\.providers|listeners|admin\\.listeners|rest\\.|java\\.).*"));
    // As for built-in connectors, the clients of tasks inherit the worker's security settings.
    for (String key : List.copyOf(settings.keySet())) {
      if (!key.matches("(security|ssl|sasl)\\..*")) continue;
      settings.putIfAbsent("producer." + key, settings.get(key));
      settings.putIfAbsent("consumer." + key, settings.get(key));
    }
    settings.putIfAbsent("consumer.isolation.level", "read_committed");
    WorkerConfig config =
        settings.containsKey("group.id") ? new DistributedConfig(settings) : new StandaloneConfig(settings);
    ConnectorClientConfigOverridePolicy policy =
        catalog.plugins.newPlugin(config.getString(WorkerConfig.CONNECTOR_CLIENT_POLICY_CLASS_CONFIG), config,
                                  ConnectorClientConfigOverridePolicy.class);
    worker = new Worker("dohle", Time.SYSTEM, catalog.plugins, config, new WorkerOffsets(), policy);
    herder = new StandaloneHerder(worker, config.kafkaClusterId(), policy);
    herder.start();
    publishSettings(settings);
  }

  /** Iceberg's sink configures its own clients from the file that it finds on the command line of Kafka's worker. */
  private void publishSettings(Map<String, String> settings) {
    try {
      Path file = Files.createTempFile("dohle-worker", null).toRealPath();
      settingsFile = Files.newOutputStream(file);
      for (File descriptor : new File("/proc/self/fd").listFiles()) {
        if (!descriptor.getCanonicalFile().equals(file.toFile())) continue;
        System.setProperty("sun.java.command", "org.apache.kafka.connect.cli.ConnectDistributed " + descriptor);
      }
      Files.delete(file);
      Properties properties = new Properties();
      properties.putAll(settings);
      properties.store(settingsFile, null);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** The body of the response to PUT /connector-plugins/{name}/config/validate. */
  JsonNode validate(Map<String, String> given) throws Exception {
    Map<String, String> config = catalog.withBuiltIns(given);
    FutureCallback<ConfigInfos> infos = new FutureCallback<>();
    herder.validateConnectorConfig(config, infos, false);
    ObjectNode result = Channel.JSON.valueToTree(infos.get());
    Map<String, String> errors = builtInErrors(config);
    if (result.get("error_count").asInt() == 0) errors.putAll(exactlyOnceErrors(config));
    for (JsonNode info : result.get("configs")) {
      String error = errors.remove(info.at("/value/name").asText());
      if (error == null) continue;
      ((ArrayNode) info.at("/value/errors")).add(error);
      result.put("error_count", result.get("error_count").asInt() + 1);
    }
    return result;
  }

  private static Map<String, String> builtInErrors(Map<String, String> config) {
    Map<String, String> errors = new HashMap<>();
    for (String key : config.keySet()) {
      if (!key.endsWith("." + Catalog.BUILT_IN_CLASS)) continue;
      String owner = key.substring(0, key.length() - Catalog.BUILT_IN_CLASS.length() - 1);
      boolean isTransform = owner.startsWith("transforms.");
      try {
        Map<String, Object> settings =
            new AbstractConfig(new ConfigDef(), config, false).originalsWithPrefix(owner + ".");
        new BuiltInStage(isTransform ? "transformation" : "converter", settings, owner.equals("key.converter")).close();
      } catch (DataException e) {
        errors.put(isTransform ? owner + ".type" : owner, e.getMessage());
      }
    }
    return errors;
  }

  /** The checks of KIP-618, which a standalone herder omits. */
  private Map<String, String> exactlyOnceErrors(Map<String, String> config) throws Exception {
    Map<String, String> errors = new HashMap<>();
    var version = PluginUtils.connectorVersionRequirement(config.get("connector.plugin.version"));
    if (!(catalog.plugins.newConnector(config.get("connector.class"), version) instanceof SourceConnector source))
      return errors;
    LoaderSwap swap = catalog.plugins.withClassLoader(source.getClass().getClassLoader());
    try (swap) {
      boolean isRequired = config.getOrDefault("exactly.once.support", "").trim().equalsIgnoreCase("required");
      if (isRequired && !worker.config().exactlyOnceSourceEnabled()) {
        errors.put("exactly.once.support",
                   "'required' needs distributed workers with exactly.once.source.support=enabled");
      } else if (isRequired && source.exactlyOnceSupport(config) != ExactlyOnceSupport.SUPPORTED) {
        errors.put("exactly.once.support",
                   "the connector does not declare exactly-once support for these settings; use 'requested'");
      }
      if (config.getOrDefault("transaction.boundary", "").trim().equalsIgnoreCase("connector")
          && source.canDefineTransactionBoundaries(config) != ConnectorTransactionBoundaries.SUPPORTED) {
        errors.put("transaction.boundary", "the connector cannot define transactions; use 'poll' or 'interval'");
      }
    }
    return errors;
  }

  ConnectorOffsets listOffsets(Map<String, String> config) throws Exception {
    FutureCallback<ConnectorOffsets> result = new FutureCallback<>();
    worker.connectorOffsets(config.get("name"), catalog.withBuiltIns(config), result);
    return result.get();
  }

  /** `body` is that of PATCH /connectors/{name}/offsets, or null to reset all offsets. */
  Message modifyOffsets(Map<String, String> config, JsonNode body) throws Exception {
    FutureCallback<Message> result = new FutureCallback<>();
    var offsets = body.isNull() ? null : Channel.JSON.treeToValue(body, ConnectorOffsets.class).toMap();
    worker.modifyConnectorOffsets(config.get("name"), catalog.withBuiltIns(config), offsets, result);
    return result.get();
  }
}
