<?xml version="1.0" encoding="UTF-8"?>
<!-- The jars of Elasticsearch 9, which the profile elasticsearch9 copies. They conflict with those of OpenSearch. -->
<project xmlns="http://maven.apache.org/POM/4.0.0">
  <modelVersion>4.0.0</modelVersion>
  <groupId>dev.fanout</groupId>
  <artifactId>elasticsearch-test-server</artifactId>
  <version>9.5.3</version>
  <packaging>pom</packaging>
  <dependencies>
    <dependency>
      <groupId>org.elasticsearch</groupId>
      <artifactId>elasticsearch</artifactId>
      <version>${project.version}</version>
    </dependency>
    <dependency>
      <groupId>org.elasticsearch.plugin</groupId>
      <artifactId>transport-netty4</artifactId>
      <version>${project.version}</version>
    </dependency>
  </dependencies>
</project>
