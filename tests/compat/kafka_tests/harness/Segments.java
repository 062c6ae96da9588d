package harness;

import java.io.*;
import java.nio.ByteBuffer;
import java.nio.file.*;
import java.util.*;
import org.apache.kafka.common.errors.CorruptRecordException;
import org.apache.kafka.common.record.internal.*;

/** Reads the log of a running node with Kafka's classes. */
final class Segments {
  static List<File> of(File directory) {
    File[] found = directory.listFiles((parent, name) -> name.endsWith(".log"));
    return found == null ? List.of() : Arrays.stream(found).sorted().toList();
  }

  static long baseOffset(File segment) { return Long.parseLong(segment.getName().replace(".log", "")); }

  static List<RecordBatch> batches(File segment) {
    var batches = new ArrayList<RecordBatch>();
    try {
      MemoryRecords.readableRecords(ByteBuffer.wrap(Files.readAllBytes(segment.toPath()))).batches().forEach(batches::add);
    } catch (CorruptRecordException | NoSuchFileException e) {
      // The rest is preallocated, or the segment has just been deleted.
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    return batches;
  }
}
