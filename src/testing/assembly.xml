<?xml version="1.0" encoding="UTF-8"?>
<!-- The jar of io.milena:milena-testing. io.milena.testing.BundledNode depends on this layout. -->
<assembly xmlns="http://maven.apache.org/ASSEMBLY/2.2.0">
  <id>testing</id>
  <formats><format>jar</format></formats>
  <includeBaseDirectory>false</includeBaseDirectory>
  <fileSets>
    <fileSet>
      <directory>${project.build.directory}/testing/classes</directory>
      <outputDirectory/>
    </fileSet>
    <fileSet>
      <directory>config</directory>
      <outputDirectory>META-INF/milena/node/config</outputDirectory>
      <includes><include>jvm.options</include><include>cli-jvm.options</include></includes>
    </fileSet>
  </fileSets>
  <files>
    <file><source>LICENSE</source><outputDirectory>META-INF</outputDirectory></file>
    <file><source>NOTICE</source><outputDirectory>META-INF</outputDirectory></file>
    <file>
      <source>src/testing/pom.xml</source>
      <outputDirectory>META-INF/maven/io.milena/milena-testing</outputDirectory>
      <filtered>true</filtered>
    </file>
    <file>
      <source>${project.build.directory}/${project.build.finalName}.jar</source>
      <outputDirectory>META-INF/milena/node</outputDirectory>
    </file>
  </files>
  <dependencySets>
    <dependencySet>
      <useProjectArtifact>false</useProjectArtifact>
      <outputDirectory>META-INF/milena/node/lib</outputDirectory>
    </dependencySet>
  </dependencySets>
</assembly>
