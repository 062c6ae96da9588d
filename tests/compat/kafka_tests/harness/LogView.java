package harness;

import java.io.*;
import java.util.*;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.message.*;
import org.apache.kafka.common.message.DescribeConfigsRequestData.DescribeConfigsResource;
import org.apache.kafka.common.message.FetchRequestData.*;
import org.apache.kafka.common.message.ListOffsetsRequestData.*;
import org.apache.kafka.common.requests.ListOffsetsRequest;
import org.apache.kafka.storage.internals.log.LogConfig;

/** The methods of Kafka's UnifiedLog that a replica's files and the node's responses can provide; for {@link Fake}. */
public record LogView(Node node, TopicPartition partition, File dir) {
  /** Null if the node has no such log. */
  public static LogView find(Node node, TopicPartition partition, boolean isFuture) {
    // A move ends with two renames, and between them only the future log has a directory.
    LogView future = list(node, partition, true);
    if (isFuture) return future;
    LogView current = list(node, partition, false);
    return current != null ? current : future;
  }

  private static LogView list(Node node, TopicPartition partition, boolean isFuture) {
    return node.config.logDirs().stream().map(path -> new File(path).getAbsoluteFile().listFiles()).filter(Objects::nonNull).flatMap(Arrays::stream)
        .filter(dir -> isFuture ? dir.getName().startsWith(partition + ".") && dir.getName().endsWith("-future") : dir.getName().equals(partition.toString()))
        .findFirst().map(dir -> new LogView(node, partition, dir)).orElse(null);
  }

  String parentDir() { return dir.getParent(); }

  long logEndOffset() {
    long end = 0;
    for (File segment : Segments.of(dir)) {
      end = Segments.baseOffset(segment);
      for (var batch : Segments.batches(segment)) end = batch.nextOffset();
    }
    return end;
  }

  long logStartOffset() throws IOException {
    var earliest = new ListOffsetsPartition().setPartitionIndex(partition.partition()).setTimestamp(ListOffsetsRequest.EARLIEST_TIMESTAMP);
    ListOffsetsResponseData response = node.call(new ListOffsetsRequestData().setReplicaId(ListOffsetsRequest.DEBUGGING_REPLICA_ID)
        .setTopics(List.of(new ListOffsetsTopic().setName(partition.topic()).setPartitions(List.of(earliest)))), 7);
    return response.topics().get(0).partitions().get(0).offset();
  }

  long highWatermark() throws IOException {
    var fromStart = new FetchPartition().setPartition(partition.partition()).setFetchOffset(logStartOffset());
    FetchResponseData response = node.call(new FetchRequestData().setMaxBytes(1)
        .setTopics(List.of(new FetchTopic().setTopic(partition.topic()).setPartitions(List.of(fromStart)))), 12);
    return response.responses().get(0).partitions().get(0).highWatermark();
  }

  LogConfig config() throws IOException {
    var topic = new DescribeConfigsResource().setResourceType(ConfigResource.Type.TOPIC.id()).setResourceName(partition.topic()).setConfigurationKeys(null);
    DescribeConfigsResponseData response = node.call(new DescribeConfigsRequestData().setResources(List.of(topic)), 4);
    var values = new HashMap<String, String>();
    for (var entry : response.results().get(0).configs()) {
      if (entry.value() != null) values.put(entry.name(), entry.value());
    }
    return new LogConfig(values, node.metadata.cache().topicConfig(partition.topic()).stringPropertyNames());
  }
}
