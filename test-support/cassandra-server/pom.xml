<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance" xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <parent>
    <groupId>dev.muster</groupId>
    <artifactId>muster-parent</artifactId>
    <version>${revision}</version>
    <relativePath>../../pom.xml</relativePath>
  </parent>

  <artifactId>muster-cassandra-server</artifactId>
  <name>Muster Cassandra Server</name>
  <description>Runs a real Cassandra server for tests and development, in a separate process with its own class path.</description>

  <properties>
    <muster.module>dev.muster.cassandra</muster.module>
  </properties>

  <dependencies>
    <dependency>
      <groupId>org.jspecify</groupId>
      <artifactId>jspecify</artifactId>
    </dependency>
  </dependencies>

  <profiles>
    <!-- The class path of the server process (67 MB). Only tests and ./muster cassandra need it, so a build that
         skips tests does not download it. -->
    <profile>
      <id>server</id>
      <activation>
        <property>
          <name>!skipTests</name>
        </property>
      </activation>
      <dependencyManagement>
        <dependencies>
          <!-- Muster's logback-classic is too new for the logback-core that the server includes. -->
          <dependency>
            <groupId>ch.qos.logback</groupId>
            <artifactId>logback-classic</artifactId>
            <version>1.5.18</version>
          </dependency>
        </dependencies>
      </dependencyManagement>
      <dependencies>
        <dependency>
          <groupId>org.apache.cassandra</groupId>
          <artifactId>cassandra-all</artifactId>
          <version>${cassandra.version}</version>
          <scope>runtime</scope>
          <exclusions>
            <!-- Operator tools, whose POMs cause Maven warnings. -->
            <exclusion>
              <groupId>org.gridkit.jvmtool</groupId>
              <artifactId>*</artifactId>
            </exclusion>
          </exclusions>
        </dependency>
      </dependencies>
      <build>
        <plugins>
          <plugin>
            <groupId>org.apache.maven.plugins</groupId>
            <artifactId>maven-dependency-plugin</artifactId>
            <executions>
              <execution>
                <id>libraries</id>
                <goals>
                  <goal>copy-dependencies</goal>
                </goals>
                <phase>process-classes</phase>
                <configuration>
                  <includeScope>runtime</includeScope>
                  <outputDirectory>${project.build.directory}/lib</outputDirectory>
                </configuration>
              </execution>
            </executions>
          </plugin>
          <plugin>
            <groupId>org.apache.maven.plugins</groupId>
            <artifactId>maven-enforcer-plugin</artifactId>
            <executions>
              <!-- The server's libraries are exempt from these checks, because they never share a class path with
                   Muster's. -->
              <execution>
                <id>rules</id>
                <configuration>
                  <rules combine.self="override">
                    <requireJavaVersion>
                      <version>[17,)</version>
                    </requireJavaVersion>
                    <requirePluginVersions>
                      <unCheckedPluginList>org.apache.maven.plugins:maven-site-plugin</unCheckedPluginList>
                    </requirePluginVersions>
                  </rules>
                </configuration>
              </execution>
            </executions>
          </plugin>
        </plugins>
      </build>
    </profile>
  </profiles>
</project>
