package io.milena.connect.http;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.milena.broker.monitor.Finding;
import io.milena.connect.pipeline.WorkerGroup;
import io.milena.connect.pipeline.message.Messages;
import io.milena.connect.pipeline.message.Overview;
import io.milena.connect.pipeline.message.PipelineHealth;
import io.milena.connect.pipeline.message.PipelineStatus;
import io.milena.connect.pipeline.message.WorkerReport;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class PipelineFindingsTest {

  private static final WorkerGroup GROUP = new WorkerGroup(WorkerGroup.DEFAULT);

  private static List<String> titles(Overview overview) {
    return new PipelineFindings(GROUP).of(overview).stream().map(Finding::title).toList();
  }

  private static Overview running(long skipped, PipelineHealth health) {
    PipelineStatus.Part task =
        new PipelineStatus.Part("task 0", "w", PipelineStatus.State.RUNNING, 0, 0, "");
    PipelineStatus status =
        new PipelineStatus(
            "p", "source", "C", List.of(), "", 0, Map.of("w", skipped), "", List.of(task), health);
    return Overview.of(List.of(new WorkerReport("w", false, false, List.of(), List.of(status))));
  }

  @Test
  void aStoppedWorkerIsAProblemOnlyIfItHasPipelines() {
    assertThat(titles(Overview.withoutWorkers(GROUP, List.of()))).isEmpty();
    assertThat(titles(Overview.withoutWorkers(GROUP, List.of("a", "b"))))
        .containsExactly("No Connect worker is running");
  }

  @Test
  void aStoppedPipelineIsReported() {
    PipelineStatus stopped =
        PipelineStatus.named("p")
            .with(
                List.of(
                    new PipelineStatus.Part(
                        "connector", "w", PipelineStatus.State.STOPPED, 0, 0, "")));

    assertThat(
            titles(
                Overview.of(
                    List.of(new WorkerReport("w", false, false, List.of(), List.of(stopped))))))
        .containsExactly("Pipeline p is stopped");
  }

  @Test
  void aRunningPipelineIsReportedIfItsCopyOrItsDatabaseIsAtRisk() {
    assertThat(titles(running(0, new PipelineHealth(300, 1L << 30, List.of())))).isEmpty();
    assertThat(titles(running(1, new PipelineHealth(301, 2L << 30, List.of("it is old")))))
        .containsExactly(
            "Pipeline p has skipped records",
            "Pipeline p is behind",
            "Pipeline p makes PostgreSQL retain its log",
            "Pipeline p may differ from its source");
  }

  @Test
  void theReportOfAnOlderWorkerHasNoMeasurements() {
    ObjectNode report =
        (ObjectNode)
            Messages.tree(running(0, new PipelineHealth(1, 1, List.of())).workers().getFirst());
    ((ObjectNode) report.at("/pipelines/0")).remove("health");
    assertThat(Messages.read(Messages.bytes(report), WorkerReport.class).orElseThrow().pipelines())
        .extracting(PipelineStatus::health)
        .containsExactly(PipelineHealth.UNKNOWN);
  }
}
