package dohle.connect;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.StreamReadConstraints;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.io.BufferedOutputStream;
import java.io.BufferedReader;
import java.io.FileDescriptor;
import java.io.FileInputStream;
import java.io.FileOutputStream;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Stream;
import org.apache.kafka.connect.errors.DataException;
import org.apache.kafka.connect.errors.RetriableException;
import org.apache.kafka.connect.runtime.rest.errors.BadRequestException;

/** Concurrent calls in both directions over standard input and output. jvm.h describes the messages. Thread-safe. */
final class Channel {
  interface Handler {
    /** Returns anything that Jackson can serialize. */
    Object handle(String method, JsonNode args) throws Exception;
  }

  /** A server has rejected the worker's credentials, which says nothing about the record. */
  static final class DeniedException extends DataException {
    private static final long serialVersionUID = 1;

    DeniedException(String message) {
      super(message);
    }
  }

  static final ObjectMapper JSON = new ObjectMapper(
      JsonFactory.builder()
          .streamReadConstraints(StreamReadConstraints.builder().maxStringLength(Integer.MAX_VALUE).build())
          .build());
  static final ExecutorService THREADS = Executors.newCachedThreadPool();

  private static final BufferedReader IN =
      new BufferedReader(new InputStreamReader(new FileInputStream(FileDescriptor.in), StandardCharsets.UTF_8));
  private static final OutputStream OUT = new BufferedOutputStream(new FileOutputStream(FileDescriptor.out));
  private static final Map<Long, CompletableFuture<JsonNode>> PENDING = new ConcurrentHashMap<>();
  private static final AtomicLong LAST_ID = new AtomicLong();
  private static final int MAX_CAUSES = 8;

  private Channel() {}

  static ObjectNode object() {
    return JSON.createObjectNode();
  }

  static Map<String, String> strings(JsonNode object) {
    Map<String, String> out = new HashMap<>();
    object.properties().forEach(entry -> out.put(entry.getKey(), entry.getValue().asText()));
    return out;
  }

  /** The next message, or null when the worker has closed the pipe. */
  static JsonNode read() throws IOException {
    String line = IN.readLine();
    return line == null ? null : JSON.readTree(line);
  }

  /** Handles each call on its own thread, until the worker closes the pipe. */
  static void serve(Handler handler) throws IOException {
    for (JsonNode next = read(); next != null; next = read()) {
      JsonNode message = next;
      if (message.has("method")) {
        THREADS.execute(() -> respond(handler, message));
      } else {
        PENDING.remove(message.get("id").asLong()).complete(message);
      }
    }
  }

  /** Blocks until the worker responds. */
  static JsonNode call(String method, JsonNode args) {
    long id = LAST_ID.incrementAndGet();
    CompletableFuture<JsonNode> pending = new CompletableFuture<>();
    PENDING.put(id, pending);
    write(object().put("id", id).put("method", method).set("args", args));
    JsonNode response = pending.join();
    if (!response.has("error")) return response.get("result");
    String error = response.get("error").asText();
    String kind = response.path("kind").asText();
    if (kind.equals("denied")) throw new DeniedException(error);
    throw kind.equals("retriable") ? new RetriableException(error) : new DataException(error);
  }

  private static void respond(Handler handler, JsonNode request) {
    ObjectNode response = object().set("id", request.get("id"));
    try {
      write(response.deepCopy().putPOJO("result", handler.handle(request.get("method").asText(), request.get("args"))));
    } catch (Throwable thrown) {
      Throwable error =
          thrown instanceof ExecutionException || thrown instanceof CompletionException ? thrown.getCause() : thrown;
      write(response.put("error", describe(error)).put("kind", kind(error)));
    }
  }

  private static String kind(Throwable error) {
    if (error instanceof RetriableException) return "retriable";
    if (error instanceof Error) return "fatal";
    return isCausedBy(error, BadRequestException.class) ? "bad_request" : "invalid";
  }

  static boolean isCausedBy(Throwable error, Class<? extends Throwable> type) {
    return Stream.iterate(error, Objects::nonNull, Throwable::getCause)
        .limit(MAX_CAUSES + 1)
        .anyMatch(type::isInstance);
  }

  /** An exception and its causes, without their stacks. */
  static String describe(Throwable error) {
    StringBuilder out = new StringBuilder(error.toString());
    Throwable cause = error.getCause();
    for (int i = 0; cause != null && i < MAX_CAUSES; i++, cause = cause.getCause()) {
      if (out.indexOf(cause.toString()) < 0) out.append("; caused by ").append(cause);
    }
    return out.toString();
  }

  private static void write(JsonNode message) {
    byte[] line;
    try {
      line = JSON.writeValueAsBytes(message);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    synchronized (OUT) {
      try {
        OUT.write(line);
        OUT.write('\n');
        OUT.flush();
      } catch (IOException e) {
        // With errors.tolerance=all, an exception would make a task skip its record.
        Main.halt("The worker has closed the pipe");
      }
    }
  }
}
