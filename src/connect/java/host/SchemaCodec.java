package dohle.connect;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.connect.data.ConnectSchema;
import org.apache.kafka.connect.data.Field;
import org.apache.kafka.connect.data.Schema;

/** Schemas in the format of record_codec.h. */
final class SchemaCodec {
  /**
   * The schema of a struct's default value. Kafka requires it to equal the schema that has the default, but if it were
   * that schema, equals() and hashCode() would recurse without end. So it ignores the default in comparisons.
   */
  private static final class SchemaOfDefault extends ConnectSchema {
    SchemaOfDefault(Schema struct) {
      super(Schema.Type.STRUCT, struct.isOptional(), null, struct.name(), struct.version(), struct.doc(),
            struct.parameters(), struct.fields(), null, null);
    }

    @Override
    public boolean equals(Object other) {
      return other instanceof Schema schema && schema.type() == type() && super.equals(new SchemaOfDefault(schema));
    }

    @Override
    public int hashCode() {
      return fields().hashCode();
    }
  }

  private SchemaCodec() {}

  static ObjectNode encode(Schema schema) {
    if (schema == null) return null;
    Schema.Type type = schema.type();
    ObjectNode out = Channel.object().put("type", type.name()).put("optional", schema.isOptional());
    out.put("name", schema.name()).put("version", schema.version()).put("doc", schema.doc());
    out.putPOJO("parameters", schema.parameters());
    if (type == Schema.Type.MAP) out.set("keys", encode(schema.keySchema()));
    if (type == Schema.Type.MAP || type == Schema.Type.ARRAY) out.set("values", encode(schema.valueSchema()));
    if (type == Schema.Type.STRUCT) {
      ArrayNode fields = out.putArray("fields");
      for (Field field : schema.fields()) fields.add(encode(field.schema()).put("field", field.name()));
    }
    return out.set("default", RecordCodec.encodeValue(schema, schema.defaultValue()));
  }

  static Schema decode(JsonNode json) {
    if (json == null) return null;
    List<Field> fields = new ArrayList<>();
    for (JsonNode field : json.path("fields")) {
      fields.add(new Field(field.get("field").asText(), fields.size(), decode(field)));
    }
    Schema keys = decode(json.get("keys"));
    Schema values = decode(json.get("values"));
    Schema plain = build(json, null, fields, keys, values);
    if (!json.hasNonNull("default")) return plain;
    Schema ofDefault = plain.type() == Schema.Type.STRUCT ? new SchemaOfDefault(plain) : plain;
    return build(json, RecordCodec.decodeValue(ofDefault, json.get("default")), fields, keys, values);
  }

  private static Schema build(JsonNode json, Object defaultValue, List<Field> fields, Schema keys, Schema values) {
    Schema.Type type = Schema.Type.valueOf(json.get("type").asText());
    Map<String, String> parameters = new LinkedHashMap<>();
    json.path("parameters").properties().forEach(entry -> parameters.put(entry.getKey(), entry.getValue().asText()));
    Integer version = json.hasNonNull("version") ? json.get("version").asInt() : null;
    return new ConnectSchema(type, json.get("optional").asBoolean(), defaultValue, json.path("name").textValue(),
                             version, json.path("doc").textValue(), parameters.isEmpty() ? null : parameters,
                             type == Schema.Type.STRUCT ? fields : null, keys, values);
  }
}
