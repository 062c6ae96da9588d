package dohle.connect;

import java.util.Map;
import org.apache.kafka.common.config.ConfigDef;
import org.apache.kafka.connect.connector.ConnectRecord;
import org.apache.kafka.connect.transforms.Transformation;

/** Lets a Java task use a transform that is built into the parent worker. */
public final class BuiltInTransform<R extends ConnectRecord<R>> implements Transformation<R> {
  private BuiltInStage stage;

  @Override
  public void configure(Map<String, ?> settings) {
    stage = new BuiltInStage("transformation", settings, false);
  }

  @Override
  public synchronized R apply(R record) {
    return stage.codec.decodeRecord(stage.call("apply", stage.codec.encodeRecord(record)), record);
  }

  @Override
  public ConfigDef config() {
    return new ConfigDef();
  }

  @Override
  public void close() {
    if (stage != null) stage.close();
  }
}
