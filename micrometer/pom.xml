<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance" xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <parent>
    <groupId>dev.muster</groupId>
    <artifactId>muster-parent</artifactId>
    <version>${revision}</version>
  </parent>

  <artifactId>muster-micrometer</artifactId>
  <name>Muster Micrometer</name>
  <description>Metrics and traces of a node for Micrometer.</description>

  <properties>
    <muster.module>dev.muster.micrometer</muster.module>
  </properties>
</project>
