<!-- Aiven's plug-in for tiered storage, with its file system back end. It uses the broker's SLF4J, and does not start in Kafka 4.4. -->
<project xmlns="http://maven.apache.org/POM/4.0.0">
  <modelVersion>4.0.0</modelVersion>
  <groupId>dohle</groupId><artifactId>tiered</artifactId><version>1</version>
  <properties><excludeArtifactIds>slf4j-api</excludeArtifactIds></properties>
  <dependencies>
    <dependency><groupId>io.aiven</groupId><artifactId>tiered-storage-for-apache-kafka-core</artifactId><version>1.0.0</version></dependency>
    <dependency><groupId>io.aiven</groupId><artifactId>tiered-storage-for-apache-kafka-storage-filesystem</artifactId><version>1.0.0</version></dependency>
  </dependencies>
</project>
