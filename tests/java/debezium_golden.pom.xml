<?xml version="1.0"?>
<!-- The Debezium release whose records Dohle's connectors reproduce, and which made tests/golden/debezium and tests/golden/binlog. -->
<project xmlns="http://maven.apache.org/POM/4.0.0">
  <modelVersion>4.0.0</modelVersion>
  <groupId>dohle</groupId>
  <artifactId>debezium-golden-libs</artifactId>
  <version>1</version>
  <packaging>pom</packaging>
  <dependencies>
    <dependency><groupId>io.debezium</groupId><artifactId>debezium-connector-postgres</artifactId><version>3.3.1.Final</version></dependency>
    <dependency><groupId>io.debezium</groupId><artifactId>debezium-connector-mysql</artifactId><version>3.3.1.Final</version></dependency>
    <!-- 3.3.1 is not available. -->
    <dependency><groupId>io.debezium</groupId><artifactId>debezium-connector-mariadb</artifactId><version>3.3.0.Final</version></dependency>
    <!-- Debezium 3.3 needs a class that Kafka 4.4 has moved. -->
    <dependency><groupId>org.apache.kafka</groupId><artifactId>connect-runtime</artifactId><version>4.3.1</version></dependency>
    <!-- For the log. SLF4J 2 does not work with the slf4j-api 1.7 that Kafka's jars bring. -->
    <dependency><groupId>org.slf4j</groupId><artifactId>slf4j-simple</artifactId><version>1.7.36</version></dependency>
  </dependencies>
</project>
