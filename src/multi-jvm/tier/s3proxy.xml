<?xml version="1.0" encoding="UTF-8"?>
<!-- The jars of S3Proxy, which runs as a separate process because its libraries conflict with Milena's. -->
<project xmlns="http://maven.apache.org/POM/4.0.0">
  <modelVersion>4.0.0</modelVersion>
  <groupId>io.milena</groupId>
  <artifactId>s3proxy-jars</artifactId>
  <version>1</version>
  <packaging>pom</packaging>

  <dependencies>
    <dependency><groupId>org.gaul</groupId><artifactId>s3proxy</artifactId><version>4.4.0</version></dependency>
    <!-- Maven would otherwise select a version that is too old for S3Proxy's Jackson. -->
    <dependency><groupId>com.fasterxml.jackson.core</groupId><artifactId>jackson-annotations</artifactId><version>2.23</version></dependency>
  </dependencies>
</project>
