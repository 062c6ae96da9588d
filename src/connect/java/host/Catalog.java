package dohle.connect;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.apache.kafka.common.config.AbstractConfig;
import org.apache.kafka.common.config.ConfigDef;
import org.apache.kafka.common.config.ConfigTransformer;
import org.apache.kafka.common.config.provider.ConfigProvider;
import org.apache.kafka.connect.connector.Connector;
import org.apache.kafka.connect.runtime.isolation.LoaderSwap;
import org.apache.kafka.connect.runtime.isolation.PluginDesc;
import org.apache.kafka.connect.runtime.isolation.Plugins;
import org.slf4j.LoggerFactory;

/** The classes of plugin.path, and the worker's built-in classes that stand in for missing ones. Thread-safe. */
final class Catalog {
  /** Among the settings of a BuiltInConverter or BuiltInTransform: the class that it stands for. */
  static final String BUILT_IN_CLASS = "dohle.class";

  final Plugins plugins;
  private final Map<String, String> settings;
  private final List<PluginDesc<?>> found = new ArrayList<>();
  private final Set<String> onlyBuiltIn = new HashSet<>();
  private ConfigTransformer providers;

  Catalog(Map<String, String> settings, JsonNode builtIn) {
    this.settings = settings;
    plugins = new Plugins(settings);
    found.addAll(plugins.connectors());
    found.addAll(plugins.converters());
    found.addAll(plugins.headerConverters());
    found.addAll(plugins.transformations());
    found.addAll(plugins.predicates());
    builtIn.forEach(name -> onlyBuiltIn.addAll(names(name.asText())));
    found.forEach(plugin -> onlyBuiltIn.remove(plugin.className()));
    found.forEach(plugin -> onlyBuiltIn.remove(plugin.pluginClass().getSimpleName()));
  }

  private static List<String> names(String className) {
    return List.of(className, className.substring(className.lastIndexOf('.') + 1));
  }

  JsonNode list() {
    ArrayNode out = Channel.JSON.createArrayNode();
    for (PluginDesc<?> plugin : found) {
      ObjectNode entry = out.addObject().put("class", plugin.className()).put("type", plugin.type().toString());
      ArrayNode passwords = entry.put("version", plugin.version()).putArray("passwords");
      if (!Connector.class.isAssignableFrom(plugin.pluginClass())) continue;
      LoaderSwap swap = plugins.withClassLoader(plugin.loader());
      try (swap) {
        for (ConfigDef.ConfigKey key :
             ((Connector) plugin.pluginClass().getConstructor().newInstance()).config().configKeys().values()) {
          if (key.type == ConfigDef.Type.PASSWORD) passwords.add(key.name);
        }
      } catch (Exception | LinkageError e) {
        LoggerFactory.getLogger(Catalog.class).warn("Cannot read the settings of {}", plugin.className(), e);
      }
    }
    return out;
  }

  /** Replaces references to config providers. */
  Map<String, String> resolve(Map<String, String> values) {
    return providers().transform(values).data();
  }

  private synchronized ConfigTransformer providers() {
    if (providers != null) return providers;
    Map<String, String> definitions = new HashMap<>(settings);
    definitions.keySet().removeIf(key -> !key.startsWith("config.providers."));
    AbstractConfig config = new AbstractConfig(new ConfigDef(), definitions, false);
    Map<String, ConfigProvider> byName = new HashMap<>();
    for (String name : aliases(settings, "config.providers")) {
      byName.put(name, plugins.newConfigProvider(config, "config.providers." + name, Plugins.ClassLoaderUsage.PLUGINS));
    }
    providers = new ConfigTransformer(byName);
    return providers;
  }

  /** Replaces each converter and transform that only the worker has by a class that calls the worker. */
  Map<String, String> withBuiltIns(Map<String, String> config) {
    Map<String, String> out = new HashMap<>(config);
    for (String key : List.of("key.converter", "value.converter")) {
      substitute(out, key, key + ".", BuiltInConverter.class);
    }
    for (String alias : aliases(config, "transforms")) {
      substitute(out, "transforms." + alias + ".type", "transforms." + alias + ".", BuiltInTransform.class);
    }
    return out;
  }

  private void substitute(Map<String, String> config, String key, String prefix, Class<?> proxy) {
    String name = config.getOrDefault(key, "").trim();
    boolean isStrict =
        hasStrictBuiltIn(name) && !Boolean.parseBoolean(config.getOrDefault(prefix + "lenient", "").trim());
    if (onlyBuiltIn.contains(name) || isStrict) {
      config.put(key, proxy.getName());
      config.put(prefix + BUILT_IN_CLASS, name);
    } else {
      keepNulls(name, prefix, config);
    }
  }

  /** Kafka's classes wrap numbers, accept invalid dates, and pass fields that they do not find unmasked. */
  static boolean hasStrictBuiltIn(String className) {
    return className.matches("org\\.apache\\.kafka\\.connect\\.transforms\\.(Cast|MaskField|TimestampConverter)\\$.*");
  }

  /** Keeps a converter or transform from replacing null by a field's default, unless its settings ask for that. */
  static void keepNulls(String className, String prefix, Map<String, String> config) {
    if (className.matches("(.*\\.)?(Avro|JsonSchema|Protobuf)Converter")) {
      config.putIfAbsent(prefix + "ignore.default.for.nullables", "true");
    } else if (className.matches(
                   "(.*\\.)?JsonConverter|(org\\.apache\\.kafka\\.connect|io\\.debezium)\\.transforms\\..*")) {
      config.putIfAbsent(prefix + "replace.null.with.default", "false");
    }
  }

  private static List<String> aliases(Map<String, String> config, String key) {
    String list = config.getOrDefault(key, "").trim();
    return list.isEmpty() ? List.of() : List.of(list.split("\\s*,\\s*"));
  }
}
