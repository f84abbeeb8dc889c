<?xml version="1.0" encoding="UTF-8"?>
<!-- Lets Maven find the newest Vert.x 5, for ".ci/run newest". -->
<project xmlns="http://maven.apache.org/POM/4.0.0">
  <modelVersion>4.0.0</modelVersion>
  <groupId>dev.vertxmesh.it</groupId>
  <artifactId>newest-vertx</artifactId>
  <version>1</version>
  <packaging>pom</packaging>
  <dependencies>
    <dependency>
      <groupId>io.vertx</groupId>
      <artifactId>vertx-core</artifactId>
      <version>[5.2.3,5.999)</version>
    </dependency>
  </dependencies>
</project>
