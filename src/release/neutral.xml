<?xml version="1.0" encoding="UTF-8"?>
<!-- The platform-neutral archive, which requires JDK 25. -->
<assembly xmlns="http://maven.apache.org/ASSEMBLY/2.2.0">
  <id>neutral</id>
  <formats><format>tar.gz</format></formats>
  <componentDescriptors><componentDescriptor>common.xml</componentDescriptor></componentDescriptors>
</assembly>
