<?xml version="1.0"?>
<!-- Strimzi's OAuth handlers, for the class path of the broker in pom.xml. -->
<project xmlns="http://maven.apache.org/POM/4.0.0">
  <modelVersion>4.0.0</modelVersion>
  <groupId>dohle</groupId>
  <artifactId>strimzi-libs</artifactId>
  <version>1</version>
  <packaging>pom</packaging>
  <dependencies>
    <dependency>
      <groupId>io.strimzi</groupId>
      <artifactId>kafka-oauth-server-plain</artifactId>
      <version>0.18.1</version>
    </dependency>
  </dependencies>
</project>
