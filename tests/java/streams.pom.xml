<?xml version="1.0"?>
<!-- Kafka Streams with its own clients. tests/java/libs.sh chooses the profile in kafka.release. -->
<project xmlns="http://maven.apache.org/POM/4.0.0">
  <modelVersion>4.0.0</modelVersion>
  <groupId>dohle</groupId>
  <artifactId>kafka-streams-libs</artifactId>
  <version>1</version>
  <packaging>pom</packaging>
  <!-- The release whose DSL Dohle's Streams library implements, as the library's peer. -->
  <properties><kafka>4.3.1</kafka></properties>
  <dependencies>
    <dependency>
      <groupId>org.apache.kafka</groupId>
      <artifactId>kafka-streams</artifactId>
      <version>${kafka}</version>
    </dependency>
  </dependencies>
  <profiles>
    <!-- As a client of the broker. -->
    <profile>
      <id>streams-newest</id>
      <activation><property><name>kafka.release</name><value>streams-newest</value></property></activation>
      <properties><kafka>4.4.0</kafka></properties>
    </profile>
  </profiles>
</project>
