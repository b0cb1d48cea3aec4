<?xml version="1.0" encoding="UTF-8"?>
<!-- The published POM of the test library, not a module: the main pom.xml builds the library and fills in the version. -->
<project xmlns="http://maven.apache.org/POM/4.0.0">
  <modelVersion>4.0.0</modelVersion>
  <groupId>io.milena</groupId>
  <artifactId>milena-testing</artifactId>
  <version>${project.version}</version>
  <name>Milena for tests</name>
  <description>Runs a Milena cluster as child processes of a test. It has no dependencies. META-INF/NOTICE lists the libraries of the bundled node.</description>
  <licenses>
    <license>
      <name>Apache-2.0</name>
      <url>https://www.apache.org/licenses/LICENSE-2.0</url>
    </license>
  </licenses>
</project>
