<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance" xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <parent>
    <groupId>dev.muster</groupId>
    <artifactId>muster-parent</artifactId>
    <version>${revision}</version>
  </parent>

  <artifactId>muster-spring-boot-starter</artifactId>
  <name>Muster Spring Boot Starter</name>
  <description>A node in a Spring Boot application.</description>

  <properties>
    <muster.module>dev.muster.spring</muster.module>
  </properties>
</project>
