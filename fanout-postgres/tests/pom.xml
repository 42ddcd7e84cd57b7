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

  <artifactId>fanout-postgres-tests</artifactId>
  <name>fanout-postgres-tests</name>
  <description>Not published: the PostgreSQL store against its contract, kills, interleavings and hosts.</description>

  <properties>
    <!-- these tests mostly wait, for leases and restarts: three JVMs, each with a server of its own, take turns at the processors -->
    <forkCount>3</forkCount>
    <!-- the longest come last in the alphabet -->
    <surefire.runOrder>reversealphabetical</surefire.runOrder>
  </properties>

  <dependencies>
    <dependency>
      <groupId>dev.fanout</groupId>
      <artifactId>fanout-testkit</artifactId>
      <scope>test</scope>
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
    <dependency>
      <groupId>org.awaitility</groupId>
      <artifactId>awaitility</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>com.tngtech.archunit</groupId>
      <artifactId>archunit-junit5</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>org.slf4j</groupId>
      <artifactId>slf4j-simple</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>org.springframework</groupId>
      <artifactId>spring-jdbc</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>org.springframework</groupId>
      <artifactId>spring-orm</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>org.hibernate.orm</groupId>
      <artifactId>hibernate-core</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>org.jooq</groupId>
      <artifactId>jooq</artifactId>
      <scope>test</scope>
    </dependency>
  </dependencies>

  <build>
    <plugins>
      <plugin>
        <artifactId>maven-surefire-plugin</artifactId>
        <configuration>
          <systemPropertyVariables>
            <!-- also where Docker answers: these tests log in as any role without a password, and the profiles choose the binaries -->
            <fanout.test.postgres>embedded</fanout.test.postgres>
          </systemPropertyVariables>
        </configuration>
      </plugin>
    </plugins>
  </build>

  <profiles>
    <!-- twenty kills of the process and of the server where the default run has three of each -->
    <profile>
      <id>kills</id>
      <build>
        <plugins>
          <plugin>
            <artifactId>maven-surefire-plugin</artifactId>
            <configuration>
              <systemPropertyVariables>
                <fanout.kills>20</fanout.kills>
              </systemPropertyVariables>
            </configuration>
          </plugin>
        </plugins>
      </build>
    </profile>
    <!-- the differential test alone, with forty times the sequences of the default run -->
    <profile>
      <id>differential</id>
      <properties>
        <fanout.sequences>20000</fanout.sequences>
      </properties>
      <build>
        <plugins>
          <plugin>
            <artifactId>maven-surefire-plugin</artifactId>
            <configuration>
              <includes>
                <include>**/DifferentialTest.java</include>
              </includes>
              <systemPropertyVariables>
                <fanout.sequences>${fanout.sequences}</fanout.sequences>
              </systemPropertyVariables>
            </configuration>
          </plugin>
        </plugins>
      </build>
    </profile>
    <!-- the sizes and times that a default run can't spend -->
    <profile>
      <id>volume</id>
      <build>
        <plugins>
          <plugin>
            <artifactId>maven-surefire-plugin</artifactId>
            <configuration>
              <systemPropertyVariables>
                <fanout.backlog>1000000</fanout.backlog>
                <fanout.backlog.heap>128m</fanout.backlog.heap>
                <fanout.unreadable>true</fanout.unreadable>
                <fanout.quiet.seconds>40</fanout.quiet.seconds>
                <fanout.tenants>500</fanout.tenants>
                <fanout.filtered>500000</fanout.filtered>
                <fanout.blocked>100000</fanout.blocked>
                <fanout.down>60</fanout.down>
                <fanout.published>50000</fanout.published>
                <fanout.dead>20000</fanout.dead>
                <fanout.history>10000000</fanout.history>
              </systemPropertyVariables>
            </configuration>
          </plugin>
        </plugins>
      </build>
    </profile>
    <!-- ten minutes of real faults, or as long as -Dfanout.torture says, where the default run has two -->
    <profile>
      <id>torture</id>
      <properties>
        <fanout.torture>PT10M</fanout.torture>
      </properties>
      <build>
        <plugins>
          <plugin>
            <artifactId>maven-surefire-plugin</artifactId>
            <configuration>
              <systemPropertyVariables>
                <fanout.torture>${fanout.torture}</fanout.torture>
              </systemPropertyVariables>
            </configuration>
          </plugin>
        </plugins>
      </build>
    </profile>
  </profiles>
</project>
