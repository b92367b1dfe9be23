<?xml version="1.0" encoding="UTF-8"?>
<!-- The Liquibase changelog of Muster's PostgreSQL store. Include it from your own changelog. -->
<databaseChangeLog xmlns="http://www.liquibase.org/xml/ns/dbchangelog"
    xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
    xsi:schemaLocation="http://www.liquibase.org/xml/ns/dbchangelog http://www.liquibase.org/xml/ns/dbchangelog/dbchangelog-latest.xsd"
    logicalFilePath="dev/muster/persistence/postgresql/changelog.xml">
  <changeSet id="1" author="muster" dbms="postgresql">
    <!-- A node or the schema command may have created the tables already. -->
    <preConditions onFail="MARK_RAN">
      <sqlCheck expectedResult="0">SELECT count(to_regclass('muster.store'))</sqlCheck>
    </preConditions>
    <!-- Function bodies contain semicolons, so the driver splits the statements. -->
    <sqlFile path="V1__create_muster_store.sql" relativeToChangelogFile="true" encoding="UTF-8"
        splitStatements="false" stripComments="false"/>
  </changeSet>
  <!-- This script does nothing if a node or the schema command has upgraded the schema already. -->
  <changeSet id="2" author="muster" dbms="postgresql">
    <sqlFile path="V2__harden_muster_store.sql" relativeToChangelogFile="true" encoding="UTF-8"
        splitStatements="false" stripComments="false"/>
  </changeSet>
</databaseChangeLog>
