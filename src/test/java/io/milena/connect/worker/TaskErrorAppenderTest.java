package io.milena.connect.worker;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Logger;
import io.milena.connect.worker.WorkerLogs.Origin;
import java.util.Map;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.connect.data.Schema;
import org.apache.kafka.connect.errors.DataException;
import org.apache.kafka.connect.json.JsonConverter;
import org.apache.kafka.connect.runtime.ConnectMetrics;
import org.apache.kafka.connect.runtime.ConnectorConfig;
import org.apache.kafka.connect.runtime.errors.ErrorHandlingMetrics;
import org.apache.kafka.connect.runtime.errors.LogReporter;
import org.apache.kafka.connect.runtime.errors.ProcessingContext;
import org.apache.kafka.connect.runtime.errors.Stage;
import org.apache.kafka.connect.source.SourceRecord;
import org.apache.kafka.connect.util.ConnectorTaskId;
import org.apache.kafka.connect.util.LoggingContext;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.slf4j.LoggerFactory;

/** Tests the appender with the log messages and the logging context of Connect's own classes. */
class TaskErrorAppenderTest {

  private static final ConnectorTaskId TASK = new ConnectorTaskId("orders", 2);

  private final ConnectorConfig config =
      new ConnectorConfig(
          null,
          Map.of(
              "name", "orders",
              "connector.class", "unused",
              "errors.log.enable", "true",
              "errors.log.include.messages", "true"));

  private final ConnectMetrics metrics = WorkerMetrics.create("task-error-appender-test");

  private final ErrorHandlingMetrics errors = new ErrorHandlingMetrics(TASK, metrics);

  @AfterEach
  void stop() {
    metrics.stop();
  }

  @Test
  void findsTheRecordAtWhichASinkTaskFailed() {
    assertThat(
            failedRecord(
                new LogReporter.Sink(TASK, config, errors),
                new ConsumerRecord<>("payments", 3, 42, new byte[0], new byte[0])))
        .isEqualTo("offset 42 of payments-3");
  }

  @Test
  void findsTheRecordAtWhichASourceTaskFailed() {
    LogReporter.Source reporter = new LogReporter.Source(TASK, config, errors);

    assertThat(failedRecord(reporter, sourceRecord("k1")))
        .isEqualTo("the record for payments with key k1");
    assertThat(failedRecord(reporter, sourceRecord(null)))
        .isEqualTo("the record for payments from {line=7}");
  }

  private static SourceRecord sourceRecord(String key) {
    Schema text = Schema.OPTIONAL_STRING_SCHEMA;
    return new SourceRecord(Map.of(), Map.of("line", 7), "payments", text, key, text, "value");
  }

  private static <T> String failedRecord(LogReporter<T> reporter, T record) {
    ProcessingContext<T> failure = new ProcessingContext<>(record);
    failure.currentContext(Stage.VALUE_CONVERTER, JsonConverter.class);
    failure.error(new DataException("bad"));
    TaskErrorAppender appender = new TaskErrorAppender();
    appender.start();
    Logger logger = (Logger) LoggerFactory.getLogger(LogReporter.class);
    logger.addAppender(appender);
    try (LoggingContext _ = LoggingContext.forTask(TASK)) {
      reporter.report(failure);
    } finally {
      logger.detachAppender(appender);
    }
    return appender.lastRecord(new Origin("orders", 2));
  }
}
