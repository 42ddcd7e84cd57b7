<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0"
         xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 https://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>

  <parent>
    <groupId>dev.fanout</groupId>
    <artifactId>fanout-parent</artifactId>
    <version>0.1.0-SNAPSHOT</version>
    <relativePath>../../pom.xml</relativePath>
  </parent>

  <artifactId>fanout-benchmarks</artifactId>
  <name>fanout-benchmarks</name>
  <description>Not published: speed beside hand-written floors.</description>

  <dependencies>
    <dependency>
      <groupId>dev.fanout</groupId>
      <artifactId>fanout-testkit</artifactId>
    </dependency>
    <!-- the compiler warns of annotations on PGConnection that it can't read -->
    <dependency>
      <groupId>org.checkerframework</groupId>
      <artifactId>checker-qual</artifactId>
      <scope>provided</scope>
    </dependency>
    <dependency>
      <groupId>org.slf4j</groupId>
      <artifactId>slf4j-simple</artifactId>
      <scope>runtime</scope>
    </dependency>

    <dependency>
      <groupId>org.junit.jupiter</groupId>
      <artifactId>junit-jupiter</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>org.assertj</groupId>
      <artifactId>assertj-core</artifactId>
      <scope>test</scope>
    </dependency>
  </dependencies>

  <!-- compiles what is needed, then measures in a JVM of its own: -Dbench.form=full, -Dbench.only=append,drain -->
  <profiles>
    <profile>
      <id>bench</id>
      <properties>
        <bench.form>quick</bench.form>
        <bench.only>all</bench.only>
      </properties>
      <build>
        <plugins>
          <plugin>
            <groupId>org.codehaus.mojo</groupId>
            <artifactId>exec-maven-plugin</artifactId>
            <executions>
              <execution>
                <id>bench</id>
                <phase>process-classes</phase>
                <goals>
                  <goal>exec</goal>
                </goals>
              </execution>
            </executions>
            <configuration>
              <executable>${java.home}/bin/java</executable>
              <!-- the child's own output, unbuffered and unprefixed -->
              <inheritIo>true</inheritIo>
              <arguments>
                <argument>-Dorg.slf4j.simpleLogger.defaultLogLevel=warn</argument>
                <argument>-classpath</argument>
                <classpath/>
                <argument>dev.fanout.benchmarks.Benchmarks</argument>
                <argument>${bench.form}</argument>
                <argument>${project.basedir}/target/figures.txt</argument>
                <argument>${bench.only}</argument>
              </arguments>
            </configuration>
          </plugin>
        </plugins>
      </build>
    </profile>
  </profiles>
</project>
