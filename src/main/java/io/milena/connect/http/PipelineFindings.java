package io.milena.connect.http;

import io.milena.broker.monitor.Finding;
import io.milena.connect.pipeline.WorkerGroup;
import io.milena.connect.pipeline.message.Overview;
import io.milena.connect.pipeline.message.PipelineHealth;
import io.milena.connect.pipeline.message.PipelineStatus;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * The findings about the pipelines of a worker group. They omit errors, which can quote records and
 * require the permission to read the reports.
 */
record PipelineFindings(WorkerGroup group) {

  private static final long DELAY_SECONDS_MAX = 300;
  private static final long RETAINED_BYTES_MAX = 1L << 30;

  List<Finding> of(Overview overview) {
    List<PipelineStatus> pipelines = overview.pipelines();
    if (!overview.workers().isEmpty()) {
      return pipelines.stream()
          .flatMap(each -> Stream.concat(ofState(each).stream(), ofHealth(each).stream()))
          .toList();
    }
    return pipelines.isEmpty()
        ? List.of()
        : List.of(
            new Finding(
                Finding.Severity.CRITICAL,
                Finding.Subject.PIPELINE,
                pipelines.stream().map(this::name).toList(),
                "No Connect worker is running" + (isDefault() ? "" : " in group " + group.name()),
                "No records are copied for %s. A PostgreSQL server retains its log for a source meanwhile."
                    .formatted(Finding.count(pipelines.size(), "pipeline")),
                "Start a worker with `%s`.".formatted(command("start --daemon")),
                null));
  }

  private Optional<Finding> ofState(PipelineStatus pipeline) {
    String cause =
        switch (pipeline.state()) {
          case RETRYING ->
              "Its connector or a task has failed, and delivers no records until a retry succeeds.";
          case FAILED -> "A task has failed twice on the same record, and is no longer restarted.";
          case REJECTED -> "Its file has errors and was not applied.";
          case STOPPED ->
              "It copies nothing until it is resumed. A worker that dies during an edit leaves it"
                  + " so.";
          case RUNNING, PAUSED, WAITING -> "";
        };
    boolean hasFailed = pipeline.state() == PipelineStatus.State.FAILED;
    return cause.isEmpty()
        ? Optional.empty()
        : Optional.of(
            finding(
                hasFailed ? Finding.Severity.CRITICAL : Finding.Severity.WARNING,
                pipeline,
                (hasFailed ? "has " : "is ") + pipeline.state().name().toLowerCase(Locale.ROOT),
                cause,
                pipeline.state() == PipelineStatus.State.STOPPED
                    ? "Run `%s`.".formatted(command("resume " + pipeline.name()))
                    : "To see the error, open the pipeline or run `%s`."
                        .formatted(command("status " + pipeline.name()))));
  }

  private List<Finding> ofHealth(PipelineStatus pipeline) {
    List<Finding> findings = new ArrayList<>();
    PipelineHealth health = pipeline.health();
    if (pipeline.deadLetters() > 0) {
      findings.add(
          finding(
              Finding.Severity.WARNING,
              pipeline,
              "has dead letters",
              "It could not deliver %s.".formatted(Finding.count(pipeline.deadLetters(), "record")),
              "List and retry them with `%s`.".formatted(command("errors " + pipeline.name()))));
    } else if (pipeline.skipped() > 0 && pipeline.deadLetterTopic().isEmpty()) {
      // The count never falls, so a warning would fail every later check.
      findings.add(
          finding(
              Finding.Severity.NOTE,
              pipeline,
              "has skipped records",
              "As its settings allow, it has dropped %s since it was created."
                  .formatted(Finding.count(pipeline.skipped(), "record")),
              "`%s` lists them.".formatted(command("logs " + pipeline.name()))));
    }
    if (health.delaySeconds() > DELAY_SECONDS_MAX
        && pipeline.state() == PipelineStatus.State.RUNNING) {
      findings.add(
          finding(
              Finding.Severity.WARNING,
              pipeline,
              "is behind",
              "Its delay is %s.".formatted(Finding.count(health.delaySeconds() / 60, "minute")),
              "`%s` shows whether it is catching up."
                  .formatted(command("status " + pipeline.name()))));
    }
    if (health.slotRetainedBytes() > RETAINED_BYTES_MAX) {
      findings.add(
          finding(
              Finding.Severity.WARNING,
              pipeline,
              "makes PostgreSQL retain its log",
              "The server keeps %s for the source's replication slot, which can fill its disk."
                  .formatted(Finding.count(health.slotRetainedBytes() >> 20, "megabyte")),
              "Resume, repair or remove the pipeline. If it is running, end the database's oldest"
                  + " transaction."));
    }
    if (!health.warnings().isEmpty()) {
      String text = String.join("; ", health.warnings()).replaceAll("'(bin/milena [^']*)'", "`$1`");
      findings.add(
          finding(
              Finding.Severity.WARNING,
              pipeline,
              "may differ from its source",
              Character.toUpperCase(text.charAt(0)) + text.substring(1) + ".",
              ""));
    }
    return findings;
  }

  private Finding finding(
      Finding.Severity severity,
      PipelineStatus pipeline,
      String what,
      String cause,
      String remedy) {
    return new Finding(
        severity,
        Finding.Subject.PIPELINE,
        List.of(name(pipeline)),
        "Pipeline " + name(pipeline) + " " + what,
        cause,
        remedy,
        null);
  }

  private boolean isDefault() {
    return group.name().equals(WorkerGroup.DEFAULT);
  }

  private String name(PipelineStatus pipeline) {
    return isDefault() ? pipeline.name() : group.name() + "/" + pipeline.name();
  }

  private String command(String words) {
    return "bin/milena connect " + words + (isDefault() ? "" : " --group " + group.name());
  }
}
