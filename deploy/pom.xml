<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance" xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <parent>
    <groupId>dev.muster</groupId>
    <artifactId>muster-parent</artifactId>
    <version>${revision}</version>
  </parent>

  <artifactId>muster-deploy</artifactId>
  <name>Muster Deployment</name>
  <description>Manifests for Kubernetes and systemd, and their tests.</description>

  <properties>
    <muster.module>dev.muster.deploy</muster.module>
  </properties>
</project>
