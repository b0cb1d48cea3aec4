package io.milena.connect.worker;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.milena.connect.pipeline.message.Messages;
import io.milena.connect.pipeline.message.Overview;
import io.milena.connect.pipeline.message.PipelineHealth;
import io.milena.connect.pipeline.message.PipelineStatus;
import io.milena.connect.pipeline.message.WorkerReport;
import io.milena.connect.search.SearchSinkTask;
import java.io.IOException;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.metrics.Gauge;
import org.apache.kafka.common.metrics.PluginMetrics;
import org.apache.kafka.common.metrics.internals.PluginMetricsImpl;
import org.apache.kafka.common.utils.Time;
import org.apache.kafka.connect.errors.ConnectException;
import org.apache.kafka.connect.errors.DataException;
import org.apache.kafka.connect.json.JsonConverter;
import org.apache.kafka.connect.runtime.ConnectMetrics;
import org.apache.kafka.connect.runtime.errors.ErrorHandlingMetrics;
import org.apache.kafka.connect.runtime.errors.ProcessingContext;
import org.apache.kafka.connect.runtime.errors.RetryWithToleranceOperator;
import org.apache.kafka.connect.runtime.errors.Stage;
import org.apache.kafka.connect.runtime.errors.ToleranceType;
import org.apache.kafka.connect.util.ConnectorTaskId;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Drives Connect's own error handling, whose metrics the count is derived from. */
class SkippedRecordsTest {

  private static final List<String> PIPELINES = List.of("p");

  @TempDir Path directory;

  private final ConnectMetrics metrics = WorkerMetrics.create("skipped-records-test");

  @AfterEach
  void stop() {
    metrics.stop();
  }

  @Test
  void countsRecordsThatAConverterOrTheSinkRejectedAcrossRestarts() throws IOException {
    SkippedRecords skipped = worker("a");
    metrics.metrics().addReporter(skipped);
    runTask(
        ToleranceType.ALL,
        operator -> {
          failInConverter(operator);
          failInSink(operator);
        });
    runTask(ToleranceType.ALL, SkippedRecordsTest::failInConverter);
    skipped.update(PIPELINES);
    assertThat(skipped.of("p")).isEqualTo(Map.of("a", 3L));

    SkippedRecords restarted = worker("a");
    restarted.update(List.of());
    restarted.update(PIPELINES);
    assertThat(restarted.of("p")).isEqualTo(Map.of("a", 3L));
    restarted.update(List.of());
    assertThat(worker("a").of("p")).as("after removal").isEmpty();
  }

  @Test
  void doesNotCountARecordThatStopsTheTask() throws IOException {
    SkippedRecords skipped = worker("a");
    metrics.metrics().addReporter(skipped);
    runTask(
        ToleranceType.NONE,
        operator ->
            assertThatThrownBy(() -> failInConverter(operator))
                .isInstanceOf(ConnectException.class));
    runTask(
        ToleranceType.NONE,
        operator ->
            assertThatThrownBy(() -> failInSink(operator)).isInstanceOf(ConnectException.class));
    skipped.update(PIPELINES);
    assertThat(skipped.of("p")).isEmpty();
  }

  @Test
  void countsTombstonesThatTheSearchSinkIgnored() throws IOException {
    SkippedRecords skipped = worker("a");
    metrics.metrics().addReporter(skipped);
    runTask(
        ToleranceType.ALL,
        operator -> {
          failInSink(operator);
          PluginMetrics plugin =
              new PluginMetricsImpl(metrics.metrics(), Map.of("connector", "p", "task", "0"));
          plugin.addMetric(
              plugin.metricName(SearchSinkTask.IGNORED_TOMBSTONES, "", new LinkedHashMap<>()),
              (Gauge<Long>) (_, _) -> 2L);
        });
    skipped.update(PIPELINES);
    assertThat(skipped.of("p")).isEqualTo(Map.of("a", 3L));
  }

  @Test
  void keepsTheCountOfAWorkerThatIsGone() throws IOException {
    SkippedRecords survivor = worker("a");
    survivor.update(PIPELINES);
    survivor.merge(report("b", Map.of("b", 5L)));
    survivor.merge(report("c", Map.of("b", 4L, "c", 2L)));
    Overview overview =
        Overview.of(List.of(report("a", survivor.of("p")), report("c", Map.of("c", 3L))));
    assertThat(overview.pipelines().getFirst().skipped()).isEqualTo(8);
  }

  @Test
  void readsTheReportOfAnOlderWorker() {
    String json =
        new String(Messages.bytes(report("a", Map.of())), UTF_8)
            .replace("\"skipped_by_worker\":{},", "");
    assertThat(json).doesNotContain("skipped_by_worker");
    assertThat(Messages.read(json.getBytes(UTF_8), WorkerReport.class))
        .contains(report("a", Map.of()));
  }

  private SkippedRecords worker(String id) throws IOException {
    return new SkippedRecords(id, directory.resolve(id));
  }

  private static WorkerReport report(String worker, Map<String, Long> skipped) {
    return new WorkerReport(
        worker,
        false,
        false,
        List.of(),
        List.of(
            new PipelineStatus(
                "p",
                "source",
                "C",
                List.of(),
                "",
                0,
                skipped,
                "",
                List.of(),
                PipelineHealth.UNKNOWN)));
  }

  private void runTask(
      ToleranceType tolerance,
      java.util.function.Consumer<RetryWithToleranceOperator<String>> work) {
    try (ErrorHandlingMetrics errors =
            new ErrorHandlingMetrics(new ConnectorTaskId("p", 0), metrics);
        RetryWithToleranceOperator<String> operator =
            new RetryWithToleranceOperator<>(0, 0, tolerance, Time.SYSTEM, errors)) {
      operator.reporters(
          List.of(_ -> {
            errors.recordErrorLogged();
            return CompletableFuture.completedFuture(null);
          }));
      work.accept(operator);
    }
  }

  private static void failInConverter(RetryWithToleranceOperator<String> operator) {
    operator.execute(
        new ProcessingContext<>("record"),
        () -> {
          throw new DataException("bad");
        },
        Stage.VALUE_CONVERTER,
        JsonConverter.class);
  }

  private static void failInSink(RetryWithToleranceOperator<String> operator) {
    operator.executeFailed(
        new ProcessingContext<>("record"), Stage.TASK_PUT, Object.class, new DataException("bad"));
  }
}
