<?xml version="1.0" encoding="UTF-8"?>
<!-- The archive with a Java runtime for the platform of the build machine. -->
<assembly xmlns="http://maven.apache.org/ASSEMBLY/2.2.0">
  <id>${release.platform}</id>
  <formats><format>tar.gz</format></formats>
  <componentDescriptors><componentDescriptor>common.xml</componentDescriptor></componentDescriptors>
  <fileSets>
    <fileSet>
      <directory>${project.build.directory}/runtime</directory>
      <outputDirectory>runtime</outputDirectory>
    </fileSet>
  </fileSets>
</assembly>
