package dohle.connect;

import com.fasterxml.jackson.databind.JsonNode;
import java.util.Map;
import org.apache.kafka.common.header.Header;
import org.apache.kafka.common.header.Headers;
import org.apache.kafka.connect.data.Schema;
import org.apache.kafka.connect.data.SchemaAndValue;
import org.apache.kafka.connect.storage.Converter;

/** Lets a Java task use a converter that is built into the parent worker, such as AvroConverter. */
public final class BuiltInConverter implements Converter, AutoCloseable {
  private BuiltInStage stage;
  private String schemaHeader;

  @Override
  public void configure(Map<String, ?> settings, boolean isKey) {
    stage = new BuiltInStage("converter", settings, isKey);
    schemaHeader = isKey ? "__key_schema_id" : "__value_schema_id";
  }

  @Override
  public synchronized byte[] fromConnectData(String topic, Schema schema, Object value) {
    return RecordCodec.bytes(stage.call("serialize", stage.codec.encode(schema, value).put("topic", topic)));
  }

  @Override
  public SchemaAndValue toConnectData(String topic, byte[] bytes) {
    return toConnectData(topic, null, bytes);
  }

  @Override
  public synchronized SchemaAndValue toConnectData(String topic, Headers headers, byte[] bytes) {
    Header header = headers == null ? null : headers.lastHeader(schemaHeader);
    JsonNode request = Channel.object()
                           .put("topic", topic)
                           .put("bytes", bytes)
                           .put("schema_header", header == null ? null : header.value());
    return stage.codec.decode(stage.call("deserialize", request));
  }

  @Override
  public void close() {
    if (stage != null) stage.close();
  }
}
