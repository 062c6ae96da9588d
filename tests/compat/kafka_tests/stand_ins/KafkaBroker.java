package kafka.server;

/** For the compiler only, so that BrokerServer may leave out methods. Its class file is deleted. */
public interface KafkaBroker {
  org.apache.kafka.metadata.MetadataCache metadataCache();
}
