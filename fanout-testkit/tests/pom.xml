<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0"
         xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 https://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>

  <parent>
    <groupId>dev.fanout</groupId>
    <artifactId>fanout-parent</artifactId>
    <version>0.15.0</version>
    <relativePath>../../pom.xml</relativePath>
  </parent>

  <artifactId>fanout-testkit-tests</artifactId>
  <name>fanout-testkit-tests</name>
  <description>Not published: the testkit's own tests, the engine on the store in memory, and the simulations.</description>

  <properties>
    <legacy-tests.skip>false</legacy-tests.skip>
    <!--
      The simulations last, on every file system: they take the processors that are free when the other modules come to their end.
      And in one JVM with the other tests, which have had much of the engine compiled by then.
    -->
    <surefire.runOrder>alphabetical</surefire.runOrder>
    <!-- the simulations are worth the second compiler if it inlines little and does not speculate: a third less time than with the first alone -->
    <argLine>
      ${jvm.memory} -XX:MaxInlineLevel=5 -XX:FreqInlineSize=70 -XX:InlineSmallCode=600 -XX:LoopOptsCount=5 -XX:LoopUnrollLimit=0
      -XX:PerMethodTrapLimit=0 -XX:PerBytecodeTrapLimit=0
    </argLine>
  </properties>

  <dependencies>
    <dependency>
      <groupId>dev.fanout</groupId>
      <artifactId>fanout-harness</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>org.testcontainers</groupId>
      <artifactId>testcontainers</artifactId>
      <version>${testcontainers.version}</version>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>org.junit.jupiter</groupId>
      <artifactId>junit-jupiter</artifactId>
      <scope>test</scope>
    </dependency>
    <!-- runs test classes that must fail -->
    <dependency>
      <groupId>org.junit.platform</groupId>
      <artifactId>junit-platform-testkit</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>org.slf4j</groupId>
      <artifactId>slf4j-simple</artifactId>
      <scope>test</scope>
    </dependency>
  </dependencies>

  <build>
    <plugins>
      <plugin>
        <artifactId>maven-surefire-plugin</artifactId>
        <configuration>
          <systemPropertyVariables>
            <!-- Testcontainers is here only for the tests of the container, so the others do not search for Docker. -->
            <fanout.test.postgres>embedded</fanout.test.postgres>
          </systemPropertyVariables>
        </configuration>
      </plugin>
    </plugins>
  </build>

  <profiles>
    <!-- The testkit's own tests check the binaries that it brings, although .ci/run selects others. -->
    <profile>
      <id>long</id>
      <properties>
        <surefire.excludedEnvironmentVariables>FANOUT_TEST_POSTGRES_BIN</surefire.excludedEnvironmentVariables>
      </properties>
    </profile>
    <!-- seeds beyond the default run's; -Dfanout.seeds=N for another number -->
    <profile>
      <id>soak</id>
      <properties>
        <fanout.seeds>100000</fanout.seeds>
      </properties>
      <build>
        <plugins>
          <plugin>
            <artifactId>maven-surefire-plugin</artifactId>
            <configuration>
              <systemPropertyVariables>
                <fanout.seeds>${fanout.seeds}</fanout.seeds>
              </systemPropertyVariables>
            </configuration>
          </plugin>
        </plugins>
      </build>
    </profile>
  </profiles>
</project>
