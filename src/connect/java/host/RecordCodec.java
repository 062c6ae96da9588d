package dohle.connect;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Base64;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.utils.Utils;
import org.apache.kafka.connect.connector.ConnectRecord;
import org.apache.kafka.connect.data.ConnectSchema;
import org.apache.kafka.connect.data.Date;
import org.apache.kafka.connect.data.Field;
import org.apache.kafka.connect.data.Schema;
import org.apache.kafka.connect.data.SchemaAndValue;
import org.apache.kafka.connect.data.Struct;
import org.apache.kafka.connect.data.Time;
import org.apache.kafka.connect.data.Timestamp;
import org.apache.kafka.connect.errors.DataException;
import org.apache.kafka.connect.header.ConnectHeaders;
import org.apache.kafka.connect.header.Header;
import org.apache.kafka.connect.sink.SinkRecord;

/** The other end of record_codec.h, which describes the format. For one thread at a time. */
final class RecordCodec {
  private static final JsonNodeFactory NODES = JsonNodeFactory.instance;
  private static final int MAX_SCHEMAS = 64;

  private final Map<Schema, Integer> sent = new HashMap<>();
  private ArrayNode unsent = NODES.arrayNode();
  private final List<JsonNode> received = new ArrayList<>();
  private final Map<Integer, Schema> parsed = new HashMap<>();

  /** Wraps what was encoded since the last call. The message must be sent. */
  ObjectNode pack(JsonNode body) {
    ObjectNode message = Channel.object().put("known", sent.size() - unsent.size());
    message.set("schemas", unsent);
    unsent = NODES.arrayNode();
    if (sent.size() > MAX_SCHEMAS) sent.clear();
    return message.set("body", body);
  }

  JsonNode unpack(JsonNode message) {
    if (message.get("known").asInt() == 0) {
      received.clear();
      parsed.clear();
    }
    message.get("schemas").forEach(received::add);
    return message.get("body");
  }

  ObjectNode encode(Schema schema, Object value) {
    if (hasElementSchemas(schema) && !sent.containsKey(schema)) {
      unsent.add(SchemaCodec.encode(schema));
      sent.put(schema, sent.size());
    }
    return Channel.object().put("schema", sent.get(schema)).set("value", encodeValue(schema, value));
  }

  /** SimpleHeaderConverter infers none for mixed or empty collections. Such a value crosses without its schema. */
  private static boolean hasElementSchemas(Schema schema) {
    if (schema == null || (schema.type() == Schema.Type.MAP && !hasElementSchemas(schema.keySchema()))) return false;
    return (schema.type() != Schema.Type.MAP && schema.type() != Schema.Type.ARRAY)
        || hasElementSchemas(schema.valueSchema());
  }

  SchemaAndValue decode(JsonNode data) {
    Schema schema = null;
    if (data.hasNonNull("schema")) {
      schema = parsed.computeIfAbsent(data.get("schema").asInt(), index -> SchemaCodec.decode(received.get(index)));
    }
    return new SchemaAndValue(schema, decodeValue(schema, data.get("value")));
  }

  JsonNode encodeRecord(ConnectRecord<?> record) {
    if (record == null) return NODES.nullNode();
    ObjectNode out = Channel.object()
                         .put("topic", record.topic())
                         .put("partition", record.kafkaPartition())
                         .put("timestamp", record.timestamp());
    if (record instanceof SinkRecord sink) out.put("offset", sink.kafkaOffset());
    out.set("key", encode(record.keySchema(), record.key()));
    out.set("value", encode(record.valueSchema(), record.value()));
    ArrayNode headers = out.putArray("headers");
    for (Header header : record.headers())
      headers.add(encode(fittingSchema(header), header.value()).put("name", header.key()));
    return out;
  }

  /** The schema that SimpleHeaderConverter infers for a mixed list may fit only some elements. */
  private static Schema fittingSchema(Header header) {
    if (!hasElementSchemas(header.schema())) return null;
    try {
      ConnectSchema.validateValue(header.schema(), header.value());
      return header.schema();
    } catch (DataException e) {
      return null;
    }
  }

  /** `origin` provides what a transform cannot change, such as the offsets. */
  <R extends ConnectRecord<R>> R decodeRecord(JsonNode json, R origin) {
    if (json.isNull()) return null;
    SchemaAndValue key = decodeOrKeep(json.get("key"), origin.keySchema(), origin.key());
    SchemaAndValue value = decodeOrKeep(json.get("value"), origin.valueSchema(), origin.value());
    ConnectHeaders headers = new ConnectHeaders();
    for (JsonNode header : json.get("headers")) headers.add(header.get("name").asText(), decode(header));
    Integer partition = json.hasNonNull("partition") ? json.get("partition").asInt() : null;
    Long timestamp = json.hasNonNull("timestamp") ? json.get("timestamp").asLong() : null;
    return origin.newRecord(json.get("topic").asText(), partition, key.schema(), key.value(), value.schema(),
                            value.value(), timestamp, headers);
  }

  private SchemaAndValue decodeOrKeep(JsonNode data, Schema originSchema, Object originValue) {
    SchemaAndValue out = decode(data);
    if (originSchema != null || out.schema() != null) return out;
    return new SchemaAndValue(null, withClassesOf(originValue, out.value()));
  }

  /** The pipe loses the classes of schemaless numbers and dates, so they are taken from `model`. */
  private static Object withClassesOf(Object model, Object value) {
    if (encodeValue(null, model).toString().equals(encodeValue(null, value).toString())) return model;
    if (model instanceof java.util.Date && value instanceof Long ms) return new java.util.Date(ms);
    if (!(model instanceof Map<?, ?> models && value instanceof Map<?, ?> map)) return value;
    Map<Object, Object> out = new LinkedHashMap<>();
    map.forEach((key, entry) -> out.put(key, key == null ? entry : withClassesOf(models.get(key), entry)));
    return out;
  }

  static byte[] bytes(JsonNode base64) {
    return base64.isNull() ? null : Base64.getDecoder().decode(base64.asText());
  }

  private static ArrayNode tagged(String tag) {
    return NODES.arrayNode().add(tag);
  }

  static JsonNode encodeValue(Schema schema, Object value) {
    if (value == null) return NODES.nullNode();
    if (value instanceof String text) return NODES.textNode(text);
    if (value instanceof Boolean flag) return NODES.booleanNode(flag);
    if (value instanceof BigDecimal || value instanceof BigInteger) return tagged("n").add(value.toString());
    // A cast would turn 0.1 into 0.10000000149011612.
    if (value instanceof Float && schema == null) return encodeValue(null, Double.valueOf(value.toString()));
    if (value instanceof Double || value instanceof Float)
      return tagged("f").add(Double.doubleToRawLongBits(((Number) value).doubleValue()));
    if (value instanceof Number number) return NODES.numberNode(number.longValue());
    if (value instanceof byte[] bytes) return tagged("b").add(bytes);
    if (value instanceof ByteBuffer buffer) return tagged("b").add(Utils.toArray(buffer));
    if (value instanceof java.util.Date date) {
      return NODES.numberNode(schema != null && Date.LOGICAL_NAME.equals(schema.name()) ? Date.fromLogical(schema, date)
                                                                                        : date.getTime());
    }
    ArrayNode out;
    if (value instanceof Collection<?> list) {
      out = tagged("l");
      for (Object element : list) out.add(encodeValue(schema == null ? null : schema.valueSchema(), element));
    } else if (value instanceof Map<?, ?> map) {
      out = tagged("m");
      for (var entry : map.entrySet()) {
        out.add(encodeValue(schema == null ? null : schema.keySchema(), entry.getKey()));
        out.add(encodeValue(schema == null ? null : schema.valueSchema(), entry.getValue()));
      }
    } else if (value instanceof Struct struct && schema != null) {
      out = tagged("s");
      for (Field field : schema.fields()) out.add(encodeValue(field.schema(), struct.getWithoutDefault(field.name())));
    } else {
      throw new DataException("A " + value.getClass().getName() + " is not valid for the schema " + schema);
    }
    return out;
  }

  static Object decodeValue(Schema schema, JsonNode json) {
    if (json.isNull()) return null;
    if (json.isTextual()) return json.asText();
    if (json.isBoolean()) return json.asBoolean();
    if (json.isNumber()) return decodeInteger(schema, json.asLong());
    switch (json.get(0).asText()) {
      case "n":
        return new BigDecimal(json.get(1).asText());
      case "b":
        return bytes(json.get(1));
      case "f":
        double number = Double.longBitsToDouble(json.get(1).asLong());
        if (schema != null && schema.type() == Schema.Type.FLOAT32) return (float) number;
        return number;
      case "l":
        List<Object> list = new ArrayList<>();
        for (int i = 1; i < json.size(); i++)
          list.add(decodeValue(schema == null ? null : schema.valueSchema(), json.get(i)));
        return list;
      case "m":
        Map<Object, Object> map = new LinkedHashMap<>();
        for (int i = 1; i < json.size(); i += 2) {
          map.put(decodeValue(schema == null ? null : schema.keySchema(), json.get(i)),
                  decodeValue(schema == null ? null : schema.valueSchema(), json.get(i + 1)));
        }
        return map;
      default:
        Struct struct = new Struct(schema);
        for (Field field : schema.fields()) {
          Object value = decodeValue(field.schema(), json.get(field.index() + 1));
          if (value != null) struct.put(field, value);
        }
        return struct;
    }
  }

  private static Object decodeInteger(Schema schema, long number) {
    if (schema == null) return number;
    if (Date.LOGICAL_NAME.equals(schema.name())) return Date.toLogical(schema, (int) number);
    if (Time.LOGICAL_NAME.equals(schema.name()) || Timestamp.LOGICAL_NAME.equals(schema.name()))
      return new java.util.Date(number);
    if (schema.type() == Schema.Type.INT8) return (byte) number;
    if (schema.type() == Schema.Type.INT16) return (short) number;
    if (schema.type() == Schema.Type.INT32) return (int) number;
    return number;
  }
}
