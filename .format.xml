<?xml version="1.0" encoding="UTF-8"?>
<!--
  The formatter, for the sources of all modules: it sees only what lies below its pom, so this one lies at the top.
  Nothing waits for it. It runs beside the first compilation, and a build with a wrong format ends early. To mend: mvn spotless:apply
-->
<project xmlns="http://maven.apache.org/POM/4.0.0"
         xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 https://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <parent>
    <groupId>dev.fanout</groupId>
    <artifactId>fanout-parent</artifactId>
    <version>0.1.0-SNAPSHOT</version>
    <relativePath>pom.xml</relativePath>
  </parent>
  <artifactId>fanout-format</artifactId>
  <packaging>pom</packaging>
  <name>fanout-format</name>
  <description>Not published: checks the format of every source file.</description>

  <build>
    <directory>${project.basedir}/target/format</directory>
    <plugins>
      <plugin>
        <groupId>com.diffplug.spotless</groupId>
        <artifactId>spotless-maven-plugin</artifactId>
        <configuration>
          <java>
            <includes>
              <include>**/src/*/java/**/*.java</include>
            </includes>
            <palantirJavaFormat>
              <version>${palantir-java-format.version}</version>
            </palantirJavaFormat>
            <licenseHeader>
              <content>// SPDX-License-Identifier: Apache-2.0</content>
            </licenseHeader>
          </java>
        </configuration>
        <executions>
          <execution>
            <id>format</id>
            <phase>verify</phase>
            <goals>
              <goal>check</goal>
            </goals>
          </execution>
        </executions>
      </plugin>
    </plugins>
  </build>
</project>
