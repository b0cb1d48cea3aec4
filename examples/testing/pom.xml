<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0">
  <modelVersion>4.0.0</modelVersion>
  <groupId>example</groupId>
  <artifactId>shop</artifactId>
  <version>1</version>

  <properties>
    <maven.compiler.release>17</maven.compiler.release>
    <project.build.sourceEncoding>UTF-8</project.build.sourceEncoding>
    <milena.version>0.6.0</milena.version>
    <!-- This release of Spring Boot uses kafka-clients 4.4 and JUnit 6. -->
    <spring-boot.version>4.2.1</spring-boot.version>
    <kafka.starter>spring-boot-starter-kafka</kafka.starter>
    <test.sources>src/test/java</test.sources>
  </properties>

  <dependencyManagement>
    <dependencies>
      <dependency><groupId>org.springframework.boot</groupId><artifactId>spring-boot-dependencies</artifactId><version>${spring-boot.version}</version><type>pom</type><scope>import</scope></dependency>
    </dependencies>
  </dependencyManagement>

  <dependencies>
    <dependency><groupId>org.springframework.boot</groupId><artifactId>${kafka.starter}</artifactId></dependency>
    <dependency><groupId>org.springframework.kafka</groupId><artifactId>spring-kafka</artifactId></dependency>
    <dependency><groupId>org.springframework.boot</groupId><artifactId>spring-boot-starter-test</artifactId><scope>test</scope></dependency>
    <dependency><groupId>io.milena</groupId><artifactId>milena-testing</artifactId><version>${milena.version}</version><scope>test</scope></dependency>
  </dependencies>

  <build>
    <testSourceDirectory>${test.sources}</testSourceDirectory>
    <plugins>
      <plugin><artifactId>maven-compiler-plugin</artifactId><version>3.16.0</version></plugin>
      <plugin><artifactId>maven-surefire-plugin</artifactId><version>3.7.0</version></plugin>
    </plugins>
  </build>

  <profiles>
    <profile>
      <!-- Uses the release of Spring Boot that has kafka-clients 3.9 and JUnit 5. -->
      <id>kafka-3.9</id>
      <properties>
        <spring-boot.version>3.5.16</spring-boot.version>
        <kafka.starter>spring-boot-starter</kafka.starter>
      </properties>
    </profile>
    <profile>
      <!-- For ./compare, which runs each class in a new JVM. -->
      <id>compare</id>
      <properties>
        <test.sources>src/compare/java</test.sources>
        <reuseForks>false</reuseForks>
      </properties>
      <dependencies>
        <dependency><groupId>org.springframework.kafka</groupId><artifactId>spring-kafka-test</artifactId><scope>test</scope></dependency>
      </dependencies>
    </profile>
  </profiles>
</project>
