package io.milena.connect.pipeline.message;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.milena.connect.pipeline.message.PipelineStatus.Part;
import io.milena.connect.pipeline.message.PipelineStatus.State;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class OverviewTest {

  /** Task 0 is on worker a, task 1 on b. */
  private static WorkerReport report(String worker, double rate) {
    List<Part> parts =
        List.of(
            new Part("task 0", "a", State.RUNNING, 0, worker.equals("a") ? rate : 0, ""),
            new Part("task 1", "b", State.RUNNING, 0, worker.equals("b") ? rate : 0, ""));
    return new WorkerReport(
        worker,
        false,
        false,
        List.of(),
        List.of(
            new PipelineStatus(
                "p", "sink", "C", List.of(), "", 0, Map.of(), "", parts, PipelineHealth.UNKNOWN)));
  }

  @Test
  void eachPartReflectsLatestReportOfItsWorker() {
    Overview overview = Overview.of(List.of(report("a", 1), report("b", 10), report("a", 100)));
    assertThat(overview.pipelines().getFirst().rate()).isEqualTo(110);
    assertThat(overview.workerForRequests()).contains("a");
  }

  @Test
  void theTasksOfAWorkerThatIsGoneDoNotCountAsRunning() {
    PipelineStatus status =
        Overview.of(
                List.of(
                    report("b", 1),
                    report("a", 1),
                    new WorkerReport("b", false, true, List.of(), List.of())))
            .pipelines()
            .getFirst();
    assertThat(status.state()).isEqualTo(State.WAITING);
    assertThat(status.cause()).contains("worker b has stopped reporting");
  }

  @Test
  void skipsInvalidReports() {
    String good = Messages.tree(report("a", 1)).toString();
    assertThat(Messages.read(good.getBytes(UTF_8), WorkerReport.class)).contains(report("a", 1));
    assertThat(List.of("", "null", "{}", "hello", good.replace("\"parts\":[", "\"parts\":[null,")))
        .allMatch(text -> Messages.read(text.getBytes(UTF_8), WorkerReport.class).isEmpty());
  }
}
