<?xml version="1.0" encoding="UTF-8"?>
<!-- "mvn install" installs this POM under each earlier version, so that its declarations keep resolving. -->
<project xmlns="http://maven.apache.org/POM/4.0.0">
  <modelVersion>4.0.0</modelVersion>

  <groupId>dev.vertxmesh</groupId>
  <artifactId>vertx-mesh</artifactId>
  <version>@earlier@</version>
  <packaging>pom</packaging>

  <distributionManagement>
    <relocation>
      <version>@version@</version>
      <message>This build is a later release: declare version @version@.</message>
    </relocation>
  </distributionManagement>

  <!-- The import of a BOM does not follow a relocation. -->
  <dependencyManagement>
    <dependencies>
      <dependency>
        <groupId>dev.vertxmesh</groupId>
        <artifactId>vertx-mesh</artifactId>
        <version>@version@</version>
        <type>pom</type>
        <scope>import</scope>
      </dependency>
    </dependencies>
  </dependencyManagement>
</project>
