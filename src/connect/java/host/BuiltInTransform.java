package dohle.connect;

import com.fasterxml.jackson.databind.JsonNode;
import java.util.Map;
import org.apache.kafka.common.config.ConfigDef;
import org.apache.kafka.common.utils.Utils;
import org.apache.kafka.connect.connector.ConnectRecord;
import org.apache.kafka.connect.errors.ConnectException;
import org.apache.kafka.connect.transforms.Transformation;

/** Lets a Java task use a transform that is built into the parent worker. */
public final class BuiltInTransform<R extends ConnectRecord<R>> implements Transformation<R> {
  private BuiltInStage stage;
  /** Kafka's class, if this replaces one. Its result has the classes of schemaless values, which the pipe loses. */
  private Transformation<R> original;
  private boolean isForKey;

  @Override
  @SuppressWarnings("unchecked")
  public void configure(Map<String, ?> settings) {
    stage = new BuiltInStage("transformation", settings, false);
    String name = (String) settings.get(Catalog.BUILT_IN_CLASS);
    if (!Catalog.hasStrictBuiltIn(name)) return;
    isForKey = name.endsWith("$Key");
    try {
      original = Utils.newInstance(name, Transformation.class);
    } catch (ClassNotFoundException e) {
      throw new ConnectException(e);
    }
    original.configure(settings);
  }

  @Override
  public synchronized R apply(R record) {
    JsonNode result = stage.call("apply", stage.codec.encodeRecord(record));
    boolean needsClasses = original != null && (isForKey ? record.keySchema() : record.valueSchema()) == null;
    return stage.codec.decodeRecord(result, needsClasses ? original.apply(record) : record);
  }

  @Override
  public ConfigDef config() {
    return new ConfigDef();
  }

  @Override
  public void close() {
    if (stage != null) stage.close();
    if (original != null) original.close();
  }
}
