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

  <properties>
    <legacy-tests.skip>false</legacy-tests.skip>
    <!-- The default build leaves this module out, so the profile long runs all of its tests. -->
    <groups/>
    <!-- The simple class names of the other libraries' contenders. The profile peers sets it. -->
    <bench.peers/>
  </properties>

  <dependencies>
    <dependency>
      <groupId>dev.fanout</groupId>
      <artifactId>fanout-documents</artifactId>
    </dependency>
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
        <bench.audit.sizes/>
        <bench.delayed/>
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
                <argument>-Dbench.peers=${bench.peers}</argument>
                <argument>-Dbench.audit.sizes=${bench.audit.sizes}</argument>
                <argument>-Dbench.delayed=${bench.delayed}</argument>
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
    <!-- Passes -Dfanout.test.postgres.bin, the bin directory of an installed PostgreSQL, to the benchmark's JVM. -->
    <profile>
      <id>installed-postgres</id>
      <activation>
        <property>
          <name>fanout.test.postgres.bin</name>
        </property>
      </activation>
      <build>
        <pluginManagement>
          <plugins>
            <plugin>
              <groupId>org.codehaus.mojo</groupId>
              <artifactId>exec-maven-plugin</artifactId>
              <configuration>
                <environmentVariables>
                  <FANOUT_TEST_POSTGRES_BIN>${fanout.test.postgres.bin}</FANOUT_TEST_POSTGRES_BIN>
                </environmentVariables>
              </configuration>
            </plugin>
          </plugins>
        </pluginManagement>
      </build>
    </profile>
    <!-- Adds Debezium, Axon Framework and Spring Modulith as contenders. Use it with the profiles run and bench.
         -Dbench.peers=DebeziumContender,AxonContender selects some of them. -->
    <profile>
      <id>peers</id>
      <properties>
        <bench.peers>DebeziumContender,AxonContender,ModulithContender</bench.peers>
        <debezium.version>3.7.1.Final</debezium.version>
        <!-- 5 needs Java 21 -->
        <axon.version>4.13.0</axon.version>
        <!-- 3.7 needs Maven 3.9 -->
        <plugin.build-helper.version>3.6.2</plugin.build-helper.version>
      </properties>
      <dependencies>
        <dependency>
          <groupId>io.debezium</groupId>
          <artifactId>debezium-embedded</artifactId>
          <version>${debezium.version}</version>
        </dependency>
        <dependency>
          <groupId>io.debezium</groupId>
          <artifactId>debezium-connector-postgres</artifactId>
          <version>${debezium.version}</version>
        </dependency>
        <dependency>
          <groupId>org.axonframework</groupId>
          <artifactId>axon-eventsourcing</artifactId>
          <version>${axon.version}</version>
        </dependency>
        <dependency>
          <groupId>org.axonframework</groupId>
          <artifactId>axon-spring</artifactId>
          <version>${axon.version}</version>
        </dependency>
        <dependency>
          <groupId>org.springframework</groupId>
          <artifactId>spring-jdbc</artifactId>
        </dependency>
        <dependency>
          <groupId>org.springframework.modulith</groupId>
          <artifactId>spring-modulith-events-jdbc</artifactId>
          <version>${spring-modulith.version}</version>
        </dependency>
        <dependency>
          <groupId>org.springframework.modulith</groupId>
          <artifactId>spring-modulith-events-jackson</artifactId>
          <version>${spring-modulith.version}</version>
        </dependency>
        <dependency>
          <groupId>org.springframework.boot</groupId>
          <artifactId>spring-boot-autoconfigure</artifactId>
          <version>${spring-boot.version}</version>
        </dependency>
        <!-- Axon's JSON serializer needs Jackson 2 and its date module. -->
        <dependency>
          <groupId>com.fasterxml.jackson.datatype</groupId>
          <artifactId>jackson-datatype-jsr310</artifactId>
        </dependency>
      </dependencies>
      <build>
        <plugins>
          <plugin>
            <groupId>org.codehaus.mojo</groupId>
            <artifactId>build-helper-maven-plugin</artifactId>
            <version>${plugin.build-helper.version}</version>
            <executions>
              <execution>
                <id>peers</id>
                <goals>
                  <goal>add-source</goal>
                  <goal>add-resource</goal>
                </goals>
                <configuration>
                  <sources>
                    <source>src/peers/java</source>
                  </sources>
                  <resources>
                    <resource>
                      <directory>src/peers/resources</directory>
                    </resource>
                  </resources>
                </configuration>
              </execution>
            </executions>
          </plugin>
        </plugins>
      </build>
    </profile>
  </profiles>
</project>
