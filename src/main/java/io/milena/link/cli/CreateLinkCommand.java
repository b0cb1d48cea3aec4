package io.milena.link.cli;

import static java.util.Objects.requireNonNull;

import io.milena.cli.ExitCode;
import io.milena.cli.Output;
import io.milena.cli.Table;
import io.milena.common.notation.DurationText;
import io.milena.common.notation.SettingText;
import io.milena.link.api.Assessment;
import io.milena.link.api.LinkRequest;
import io.milena.link.api.LinkRequest.Action;
import java.util.List;
import org.apache.kafka.common.utils.Utils;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Creates a link, or reports what it would copy. */
@Command(
    name = "create",
    description = {
      "Create a link, and start to mirror the matching topics.",
      "The link also copies their settings and group offsets, and ACLs, quotas and _schemas."
    },
    footer = {"  bin/milena link create old --from kafka:9092 --topics 'shop.*' --dry-run"})
final class CreateLinkCommand extends AbstractLinkCommand {

  @Parameters(paramLabel = "LINK", description = "The name of the link.")
  private String link = "";

  @Mixin private SourceOptions source = new SourceOptions();

  @Option(
      names = "--topics",
      required = true,
      paramLabel = "REGEX",
      description = "Mirror the present and future topics whose whole name matches.")
  private String topics = "";

  @Option(
      names = "--dry-run",
      description =
          "Only report what would be copied. The exit code is 1 if something prevents the move.")
  private boolean isDryRun;

  @Option(
      names = "--replace",
      description = "Replace the addresses, credentials, topics and throttle of an existing link.")
  private boolean replaces;

  @Override
  public Integer call() throws InterruptedException {
    Action change = replaces ? Action.REPLACE : Action.CREATE;
    LinkRequest request =
        new LinkRequest(
            isDryRun ? Action.ASSESS : change,
            link,
            topics,
            source.definition(),
            null,
            null,
            List.of());
    if (!isDryRun) {
      return run(request);
    }
    Assessment assessment = requireNonNull(send(request).assessment());
    if (output.isJson()) {
      output.json(Output.object().pojoNode(assessment));
    } else {
      printAssessment(assessment);
    }
    return assessment.blockers().isEmpty() ? ExitCode.OK : ExitCode.FAILURE;
  }

  private void printAssessment(Assessment assessment) {
    Table table = new Table("TOPIC", "PARTITIONS", "REPLICAS", "SIZE", "SETTINGS");
    for (Assessment.TopicPlan topic : assessment.topics()) {
      table.row(
          topic.name(),
          topic.partitions(),
          topic.replicationFactor(),
          size(topic.bytes()),
          Utils.mkString(topic.settings(), "", "", "=", " "));
    }
    table.lines().forEach(output::line);
    output.line("");
    section("Groups", assessment.groups());
    section("ACLs", assessment.acls());
    section("Quotas", assessment.quotas());
    section("Users", assessment.users());
    section("Differences", assessment.differences());
    section("Blockers", assessment.blockers());
    output.line(
        "Disk space: %s needed, %s free"
            .formatted(size(assessment.diskBytes()), size(assessment.freeBytes())));
    output.line(
        "Initial copy: "
            + (assessment.seconds() < 0
                ? "unknown"
                : "about " + DurationText.format(assessment.seconds() * 1_000)));
    output.line(
        assessment.blockers().isEmpty()
            ? "These topics can move."
            : "Resolve the blockers before you move these topics.");
  }

  private void section(String title, List<String> lines) {
    output.line(title + (lines.isEmpty() ? ": none" : ":"));
    lines.forEach(line -> output.line("  " + line));
  }

  private static String size(long bytes) {
    return bytes < 0 ? "unknown" : SettingText.size(bytes);
  }
}
