package io.milena.cli.topics;

import io.milena.broker.balance.BalanceApi;
import io.milena.cli.CliException;
import io.milena.cli.ConfigOperations;
import io.milena.cli.Connection;
import io.milena.cli.ExitCode;
import io.milena.cli.Failures;
import io.milena.cli.Output;
import io.milena.cli.TerminalPrompt;
import io.milena.cli.cluster.BalanceClient;
import java.util.ArrayList;
import java.util.IntSummaryStatistics;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry.ConfigSource;
import org.apache.kafka.clients.admin.NewPartitions;
import org.apache.kafka.common.config.ConfigResource;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Changes the configuration or the replication factor of a topic, and adds partitions to it. */
@Command(
    name = "alter",
    mixinStandardHelpOptions = true,
    sortOptions = false,
    description = "Change a topic's configuration or replication factor, or add partitions to it.",
    footerHeading = "%nExamples:%n",
    footer = {
      "  bin/milena topics alter orders --config retention.ms=3d",
      "  bin/milena topics alter orders --delete-config retention.ms",
      "  bin/milena topics alter orders --partitions 12",
      "  bin/milena topics alter orders --replication-factor 3",
      "",
      "Adding partitions remaps keys. Records are ordered only within a partition."
    })
final class AlterCommand implements Callable<Integer> {

  @Parameters(paramLabel = "TOPIC", description = "The topic name.")
  private String topic = "";

  @Option(
      names = {"-c", "--config"},
      paramLabel = "KEY=VALUE",
      description = "Set a configuration; *.ms values may have units, such as 3d. Repeatable.")
  private Map<String, String> configs = new LinkedHashMap<>();

  @Option(
      names = "--delete-config",
      paramLabel = "KEY",
      description = "Reset a configuration to its default. Repeatable.")
  private List<String> deletedConfigs = new ArrayList<>();

  @Option(
      names = {"-p", "--partitions"},
      paramLabel = "N",
      description = "Increase the partition count to N.")
  private @Nullable Integer partitions;

  @Option(
      names = {"-r", "--replication-factor"},
      paramLabel = "N",
      description =
          "Add or remove replicas until each partition has N. New replicas copy their records in"
              + " the background: see 'bin/milena cluster rebalance --status'. Before you lower it,"
              + " verify the replicas with 'bin/milena scrub --start --wait'.")
  private @Nullable Integer replicationFactor;

  @Mixin private TerminalPrompt prompt = new TerminalPrompt();
  @Mixin private Connection connection = new Connection();
  @Mixin private Output output = new Output();

  @Override
  public Integer call() {
    List<AlterConfigOp> operations = ConfigOperations.of(configs, deletedConfigs);
    if (operations.isEmpty() && partitions == null && replicationFactor == null) {
      throw CliException.usage(
          "nothing to change: specify --config KEY=VALUE, --delete-config KEY, --partitions N or"
              + " --replication-factor N");
    }
    boolean removesReplicas;
    try (Admin admin = connection.admin()) {
      removesReplicas = replicationFactor != null && mayHaveMoreReplicas(admin, replicationFactor);
      if (removesReplicas) {
        prompt.confirm("Keep only %d replica(s) of %s?".formatted(replicationFactor, topic));
      }
      if (!operations.isEmpty()) {
        ConfigOperations.apply(
            admin,
            new ConfigResource(ConfigResource.Type.TOPIC, topic),
            ConfigSource.DYNAMIC_TOPIC_CONFIG,
            "topic '" + topic + "'",
            operations,
            output);
        ConfigOperations.warnAboutMinInSync(
            configs,
            topic,
            () -> replicationFactor != null ? replicationFactor : replicaCounts(admin).getMin(),
            output);
      }
      if (partitions != null) {
        Failures.await(
            admin.createPartitions(Map.of(topic, NewPartitions.increaseTo(partitions))).all(),
            "grow topic '%s' to %d partitions".formatted(topic, partitions));
      }
    }
    if (replicationFactor != null) {
      new BalanceClient(connection, output)
          .send(
              new BalanceApi.ChangeReplicationFactor(topic, replicationFactor),
              "change the replication factor of topic '" + topic + "'");
    }
    if (removesReplicas) {
      output.warning(
          "a lower replication factor deletes replicas without verifying those that remain, so"
              + " corruption that has not been found yet may become unrepairable. To check for it,"
              + " run 'bin/milena scrub --start --wait', and do so first for any other topic");
    }
    if (output.isJson()) {
      output.json(Output.object().put("topic", topic).put("result", "altered"));
    } else {
      output.line("altered: " + topic);
      ConfigOperations.echo(configs, output);
    }
    return ExitCode.OK;
  }

  private boolean mayHaveMoreReplicas(Admin admin, int factor) {
    try {
      return replicaCounts(admin).getMax() > factor;
    } catch (CliException unknown) {
      // The change itself does not require the permission to describe the topic.
      return true;
    }
  }

  private IntSummaryStatistics replicaCounts(Admin admin) {
    return Failures.await(
            admin.describeTopics(List.of(topic)).topicNameValues().get(topic),
            "describe topic '" + topic + "'")
        .partitions()
        .stream()
        .mapToInt(partition -> partition.replicas().size())
        .summaryStatistics();
  }
}
