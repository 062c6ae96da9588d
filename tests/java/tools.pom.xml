<?xml version="1.0"?>
<!-- Kafka's command-line tools, Connect worker and MirrorMaker. tests/java/libs.sh chooses the profile in kafka.release. -->
<project xmlns="http://maven.apache.org/POM/4.0.0">
  <modelVersion>4.0.0</modelVersion>
  <groupId>dohle</groupId>
  <artifactId>kafka-tools-libs</artifactId>
  <version>1</version>
  <packaging>pom</packaging>
  <properties><kafka>4.4.0</kafka></properties>
  <dependencies>
    <dependency>
      <groupId>org.apache.kafka</groupId>
      <artifactId>kafka_2.13</artifactId>
      <version>${kafka}</version>
    </dependency>
    <dependency>
      <groupId>org.apache.kafka</groupId>
      <artifactId>kafka-tools</artifactId>
      <version>${kafka}</version>
    </dependency>
    <dependency>
      <groupId>org.apache.kafka</groupId>
      <artifactId>connect-file</artifactId>
      <version>${kafka}</version>
    </dependency>
    <dependency>
      <groupId>org.apache.kafka</groupId>
      <artifactId>connect-mirror</artifactId>
      <version>${kafka}</version>
    </dependency>
    <dependency>
      <groupId>org.apache.kafka</groupId>
      <artifactId>kafka-shell</artifactId>
      <version>${kafka}</version>
    </dependency>
  </dependencies>
  <profiles>
    <!-- The release that made the recordings in tests/oracle/tools and tests/node/compatibility. -->
    <profile>
      <id>tools-golden</id>
      <activation><property><name>kafka.release</name><value>tools-golden</value></property></activation>
      <properties><kafka>4.3.1</kafka></properties>
    </profile>
  </profiles>
</project>
