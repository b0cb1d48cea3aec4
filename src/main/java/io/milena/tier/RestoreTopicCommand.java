package io.milena.tier;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.milena.cli.Connection;
import io.milena.cli.ExitCode;
import io.milena.cli.Output;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Restores a topic from the bucket into the running cluster. */
@Command(
    name = "restore",
    mixinStandardHelpOptions = true,
    sortOptions = false,
    description = {
      "Restore a deleted topic, or an earlier state of a topic, from the bucket.",
      "The records keep their offsets. The offsets of consumer groups are not restored."
    },
    footerHeading = "%nExamples:%n",
    footer = {
      "  bin/milena topics restore orders",
      "  bin/milena topics restore orders --at 2026-12-24T09:00Z --as orders-before",
      "",
      "Exit codes: 0 success, 1 the restore would lose records that --accept does not name."
    })
final class RestoreTopicCommand implements Callable<Integer> {
  @Parameters(paramLabel = "TOPIC", description = "The name of the original topic.")
  private String topic = "";

  @Option(
      names = "--at",
      paramLabel = "TIME",
      description =
          "Use the last restore point up to this time. Default: the last one with the topic.")
  private @Nullable String at;

  @Option(
      names = "--as",
      paramLabel = "NAME",
      description = "The name of the new topic. Default: the original name.")
  private @Nullable String target;

  @Option(
      names = "--no-retention",
      description =
          "Set retention.ms and retention.bytes to -1, to keep records that have expired.")
  private boolean isWithoutRetention;

  @Option(
      names = "--download",
      description =
          "Download a large topic that is not tiered before it serves, so that it can be"
              + " compacted.")
  private boolean downloads;

  @Option(
      names = "--accept",
      paramLabel = "ITEM",
      split = ",",
      description = "Restore despite a loss that the command has named, such as records:orders.")
  private List<String> accepted = new ArrayList<>();

  @Mixin private Connection connection = new Connection();
  @Mixin private Output output = new Output();

  @Override
  public Integer call() {
    String name = Objects.requireNonNullElse(target, topic);
    TierApi.Response response =
        TierApi.call(
            connection,
            new TierApi.Request(
                TierApi.Action.RESTORE_TOPIC,
                topic,
                name,
                at == null ? Long.MAX_VALUE : TierSettings.parseTime(at),
                isWithoutRetention,
                downloads,
                accepted));
    ObjectNode json =
        Output.object().put("topic", name).put("completeUpTo", response.completeUpTo());
    response.gaps().forEach(json.putArray("missing")::add);
    output.either(
        response.gaps().isEmpty()
            ? "restored topic %s, complete up to %s".formatted(name, response.completeUpTo())
            : "restored topic %s as of %s, except that:%n  %s"
                .formatted(name, response.completeUpTo(), String.join("\n  ", response.gaps())),
        json);
    return ExitCode.OK;
  }
}
