<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0"
         xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 https://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>

  <parent>
    <groupId>dev.fanout</groupId>
    <artifactId>fanout-parent</artifactId>
    <version>0.15.0</version>
    <relativePath>../../../pom.xml</relativePath>
  </parent>

  <artifactId>fanout-example-spring-shop</artifactId>
  <name>fanout-example-spring-shop</name>
  <description>Not published: the README's shop, and the demo that runs it on two replicas.</description>

  <properties>
    <!-- Boot's versions replace the parent's. Boot's own dependencies do not converge. -->
    <jackson2.version>${boot.jackson2.version}</jackson2.version>
    <jackson3.version>${boot.jackson3.version}</jackson3.version>
    <flyway.version>${boot.flyway.version}</flyway.version>
    <junit.version>${boot.junit.version}</junit.version>
    <enforcer.skip>true</enforcer.skip>
    <!-- -Dkeep leaves the demo running -->
    <keep>false</keep>
  </properties>

  <dependencyManagement>
    <dependencies>
      <dependency>
        <groupId>org.springframework.boot</groupId>
        <artifactId>spring-boot-dependencies</artifactId>
        <version>${spring-boot.version}</version>
        <type>pom</type>
        <scope>import</scope>
      </dependency>
    </dependencies>
  </dependencyManagement>

  <dependencies>
    <dependency>
      <groupId>dev.fanout</groupId>
      <artifactId>fanout-spring-boot-starter</artifactId>
    </dependency>
    <dependency>
      <groupId>dev.fanout</groupId>
      <artifactId>fanout-console</artifactId>
    </dependency>
    <dependency>
      <groupId>org.springframework.boot</groupId>
      <artifactId>spring-boot-starter-webmvc</artifactId>
    </dependency>

    <!-- The demo package starts PostgreSQL and the replicas with it. A real application does not need it. -->
    <dependency>
      <groupId>dev.fanout</groupId>
      <artifactId>fanout-testkit</artifactId>
    </dependency>

    <dependency>
      <groupId>dev.fanout</groupId>
      <artifactId>fanout-spring-boot-starter-test</artifactId>
      <scope>test</scope>
    </dependency>
  </dependencies>

  <profiles>
    <profile>
      <id>run</id>
      <build>
        <plugins>
          <plugin>
            <groupId>org.codehaus.mojo</groupId>
            <artifactId>exec-maven-plugin</artifactId>
            <executions>
              <execution>
                <id>run</id>
                <phase>process-classes</phase>
                <goals>
                  <goal>exec</goal>
                </goals>
              </execution>
            </executions>
            <configuration>
              <executable>${java.home}/bin/java</executable>
              <inheritIo>true</inheritIo>
              <!-- 130 is the JVM's exit code after Ctrl-C. -->
              <successCodes>
                <successCode>0</successCode>
                <successCode>130</successCode>
              </successCodes>
              <arguments>
                <argument>-XX:TieredStopAtLevel=1</argument>
                <argument>-XX:+UseSerialGC</argument>
                <argument>-Dkeep=${keep}</argument>
                <argument>-classpath</argument>
                <classpath/>
                <argument>dev.fanout.examples.springshop.demo.Main</argument>
              </arguments>
            </configuration>
          </plugin>
        </plugins>
      </build>
    </profile>
  </profiles>
</project>
