package dohle.connect;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.fasterxml.jackson.databind.util.RawValue;
import java.lang.management.ManagementFactory;
import java.util.Collection;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.regex.Pattern;
import javax.management.JMException;
import javax.management.MBeanAttributeInfo;
import javax.management.MBeanServer;
import javax.management.ObjectName;
import javax.management.openmbean.CompositeData;
import javax.management.openmbean.TabularData;
import org.slf4j.LoggerFactory;

/** Reads the MBeans of plug-ins, and Kafka's MBeans of their tasks. java_metrics.h describes the result. */
final class PluginMetrics {
  private static final Pattern PLATFORM_DOMAINS =
      Pattern.compile("JMImplementation|(java|jdk|com\\.sun|org\\.apache\\.logging)\\..*");
  private static final Pattern INVALID_IN_NAMES = Pattern.compile("^(?=[0-9])|[^a-zA-Z0-9_]+");
  private static final Set<String> KAFKA_DOMAINS =
      Set.of("kafka.connect", "kafka.producer", "kafka.consumer", "kafka.admin.client");
  /** The parent reports on the worker, the connectors, and the states of the tasks. */
  private static final Set<String> KAFKA_TYPES =
      Set.of("connector-task-metrics", "source-task-metrics", "sink-task-metrics", "task-error-metrics",
             "producer-metrics", "consumer-metrics", "consumer-fetch-manager-metrics");
  private static final Set<String> STATE_RATIOS = Set.of("running-ratio", "pause-ratio");
  /** As long as the parent waits. */
  private static final long TIMEOUT_S = 5;

  private static Future<RawValue> reading;

  private final MBeanServer server = ManagementFactory.getPlatformMBeanServer();
  /** By name and labels, because a page must not have the same series twice. */
  private final Map<String, JsonNode> samples = new TreeMap<>();

  private PluginMetrics() {}

  /** Concurrent scrapes share one reading. Otherwise those that have timed out would pile up and starve the tasks. */
  static RawValue read() throws InterruptedException, ExecutionException, TimeoutException {
    return currentReading().get(TIMEOUT_S, TimeUnit.SECONDS);
  }

  private static synchronized Future<RawValue> currentReading() {
    if (reading == null || reading.isDone())
      reading = Channel.THREADS.submit(() -> new RawValue(Channel.JSON.writeValueAsString(readAll())));
    return reading;
  }

  private static Collection<JsonNode> readAll() {
    PluginMetrics metrics = new PluginMetrics();
    for (ObjectName bean : metrics.server.queryNames(null, null)) {
      try {
        if (!PLATFORM_DOMAINS.matcher(bean.getDomain()).matches()) metrics.readBean(bean);
      } catch (JMException | RuntimeException e) {
        // A task that stops removes its MBeans.
        LoggerFactory.getLogger(PluginMetrics.class).debug("Cannot read {}", bean, e);
      }
    }
    return metrics.samples.values();
  }

  private void readBean(ObjectName bean) throws JMException {
    Map<String, String> labels = new TreeMap<>();
    for (var property : bean.getKeyPropertyList().entrySet()) {
      String value = property.getValue();
      labels.put(validName(property.getKey()), value.startsWith("\"") ? ObjectName.unquote(value) : value);
    }
    String domain = bean.getDomain();
    String type = labels.containsKey("type") ? labels.remove("type") : "";
    boolean isKafka = KAFKA_DOMAINS.contains(domain) && !type.equals("plugins");
    if (isKafka && !KAFKA_TYPES.contains(type)) return;
    boolean isDebezium = domain.startsWith("debezium.") && labels.containsKey("server");
    if (isDebezium) {
      labels.put("plugin", domain.substring("debezium.".length()));
      labels.put("name", labels.remove("server"));
    }
    for (MBeanAttributeInfo info : server.getMBeanInfo(bean).getAttributes()) {
      String attribute = info.getName();
      if (!info.isReadable() || (isKafka && STATE_RATIOS.contains(attribute))) continue;
      Object value = readAttribute(bean, attribute);
      if (isKafka) {
        add("mbean", domain + ":type=" + type + "#" + attribute, labels, value);
      } else if (isDebezium) {
        addNested("debezium_metrics_" + attribute, labels, "table", value);
      } else {
        addNested((domain + "." + type + "." + attribute).toLowerCase(Locale.ROOT), labels, "key", value);
      }
    }
  }

  private Object readAttribute(ObjectName bean, String attribute) {
    try {
      return server.getAttribute(bean, attribute);
    } catch (JMException | RuntimeException e) {
      LoggerFactory.getLogger(PluginMetrics.class).debug("Cannot read {} of {}", attribute, bean, e);
      return null;
    }
  }

  /** A map or composite value gives a sample for each entry, with its key in the label `keyLabel`. */
  private void addNested(String name, Map<String, String> labels, String keyLabel, Object value) {
    Map<String, Object> entries = new TreeMap<>();
    if (value instanceof Map<?, ?> map && !(value instanceof TabularData)) {
      map.forEach((key, entry) -> entries.put(String.valueOf(key), entry));
    } else if (value instanceof TabularData table) {
      for (Object row : table.values()) {
        if (row instanceof CompositeData entry && entry.containsKey("key") && entry.containsKey("value"))
          entries.put(String.valueOf(entry.get("key")), entry.get("value"));
      }
    } else if (value instanceof CompositeData composite) {
      composite.getCompositeType().keySet().forEach(key -> entries.put(key, composite.get(key)));
    } else {
      add("name", validName(name), labels, value);
    }
    entries.forEach((key, entry) -> {
      Map<String, String> withKey = new TreeMap<>(labels);
      withKey.put(keyLabel, key);
      add("name", validName(name), withKey, entry);
    });
  }

  private void add(String member, String name, Map<String, String> labels, Object value) {
    Object numeric = value instanceof Boolean flag ? Integer.valueOf(flag ? 1 : 0) : value;
    if (!(numeric instanceof Number number)) return;
    ObjectNode sample = Channel.object().put(member, name).putPOJO("labels", labels);
    samples.put(name + labels, sample.put("bits", Double.doubleToLongBits(number.doubleValue())));
  }

  private static String validName(String text) {
    return INVALID_IN_NAMES.matcher(text).replaceAll("_");
  }
}
