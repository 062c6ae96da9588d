package dohle.connect;

import com.fasterxml.jackson.databind.JsonNode;
import java.util.HashMap;
import java.util.Map;
import java.util.function.Supplier;

/** An instance of a built-in converter or transform, in the parent worker. For one thread at a time. */
final class BuiltInStage {
  final RecordCodec codec = new RecordCodec();
  private final JsonNode handle;

  BuiltInStage(String type, Map<String, ?> given, boolean isKey) {
    Map<String, Object> settings = new HashMap<>(given);
    Object className = settings.remove(Catalog.BUILT_IN_CLASS);
    handle = Channel.call("open",
                          Channel.object()
                              .put("type", type)
                              .putPOJO("class", className)
                              .putPOJO("settings", settings)
                              .put("is_key", isKey));
  }

  JsonNode call(String method, JsonNode body) {
    JsonNode message = codec.pack(body).set("handle", handle);
    Supplier<JsonNode> attempt = () -> Channel.call(method, message);
    // A sink may report an errant record from a thread of its own, and then receives the exception itself.
    StageRetries retries = StageRetries.CURRENT.get();
    return codec.unpack(retries == null ? attempt.get() : retries.run(attempt));
  }

  void close() {
    Channel.call("close", Channel.object().set("handle", handle));
  }
}
