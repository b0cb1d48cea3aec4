<!-- Logging for the SQL server. -Dmilena.sql.log.level=INFO in MILENA_SQL_OPTS shows what Flink and the Kafka clients do. -->
<configuration>
  <appender name="FILE" class="ch.qos.logback.core.rolling.RollingFileAppender">
    <file>${milena.sql.log}</file>
    <rollingPolicy class="ch.qos.logback.core.rolling.FixedWindowRollingPolicy">
      <fileNamePattern>${milena.sql.log}.%i</fileNamePattern>
      <maxIndex>2</maxIndex>
    </rollingPolicy>
    <triggeringPolicy class="ch.qos.logback.core.rolling.SizeBasedTriggeringPolicy">
      <maxFileSize>10MB</maxFileSize>
      <!-- By default, the size is checked only once a minute. -->
      <checkIncrement>0</checkIncrement>
    </triggeringPolicy>
    <encoder>
      <pattern>%d{yyyy-MM-dd HH:mm:ss.SSS} %-5level %logger{0}: %msg%n%ex{12}</pattern>
    </encoder>
  </appender>
  <appender name="FATAL" class="io.milena.sql.server.FatalErrorAppender"/>
  <logger name="org.apache.flink.util.FatalExitExceptionHandler" level="ERROR" additivity="false">
    <appender-ref ref="FILE"/>
    <appender-ref ref="FATAL"/>
  </logger>
  <!-- The server reports the failures of jobs itself. These classes also log errors if a job is canceled while it starts. -->
  <logger name="org.apache.flink.runtime.source.coordinator.SourceCoordinator" level="OFF"/>
  <logger name="org.apache.flink.runtime.source.coordinator.SourceCoordinatorContext" level="OFF"/>
  <logger name="io.milena" level="${milena.sql.log.level:-INFO}"/>
  <!-- Flink logs warnings for every query. The server logs the failure of a query itself. -->
  <root level="${milena.sql.log.level:-ERROR}">
    <appender-ref ref="FILE"/>
  </root>
</configuration>
