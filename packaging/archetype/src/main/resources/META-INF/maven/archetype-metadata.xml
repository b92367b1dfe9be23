<?xml version="1.0" encoding="UTF-8"?>
<archetype-descriptor xmlns="https://maven.apache.org/plugins/maven-archetype-plugin/archetype-descriptor/1.1.0" name="muster-archetype">
  <fileSets>
    <fileSet filtered="true" packaged="true" encoding="UTF-8">
      <directory>src/main/java</directory>
    </fileSet>
    <fileSet filtered="true" packaged="true" encoding="UTF-8">
      <directory>src/test/java</directory>
    </fileSet>
    <fileSet encoding="UTF-8">
      <directory>src/main/resources</directory>
    </fileSet>
    <fileSet filtered="true" encoding="UTF-8">
      <directory/>
      <includes>
        <include>README.md</include>
        <include>__dot__gitignore</include>
      </includes>
    </fileSet>
  </fileSets>
  <requiredProperties>
    <!-- Maven excludes files named .gitignore from jars, so the template is named __dot__gitignore. -->
    <requiredProperty key="dot">
      <defaultValue>.</defaultValue>
    </requiredProperty>
  </requiredProperties>
</archetype-descriptor>
