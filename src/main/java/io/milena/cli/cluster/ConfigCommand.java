package io.milena.cli.cluster;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.milena.cli.CliException;
import io.milena.cli.ConfigOperations;
import io.milena.cli.Connection;
import io.milena.cli.ExitCode;
import io.milena.cli.Failures;
import io.milena.cli.Output;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.Callable;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry.ConfigSource;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.config.ConfigResource;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** Shows and changes the dynamic settings of nodes (KIP-226). */
@Command(
    name = "config",
    mixinStandardHelpOptions = true,
    sortOptions = false,
    description = "Show or change the settings of all nodes, or of one, without a restart.",
    footerHeading = "%nExamples:%n",
    footer = {
      "  bin/milena cluster config --config log.retention.ms=3d",
      "  bin/milena cluster config --node 2 --all",
      "  bin/milena cluster config --delete-config log.retention.ms"
    })
final class ConfigCommand implements Callable<Integer> {
  @Option(
      names = "--node",
      paramLabel = "ID",
      description = "One node, whose settings override those for all nodes. Default: all nodes.")
  private @Nullable Integer node;

  @Option(
      names = "--client-metrics",
      paramLabel = "NAME",
      description =
          "A subscription to client metrics, with the keys metrics, interval.ms and match.")
  private @Nullable String subscription;

  @Option(
      names = {"-c", "--config"},
      paramLabel = "KEY=VALUE",
      description =
          "Set a configuration; durations and sizes may have units, such as 3d or 2GB. Repeatable.")
  private Map<String, String> configs = new LinkedHashMap<>();

  @Option(
      names = "--delete-config",
      paramLabel = "KEY",
      description = "Reset a configuration to its default. Repeatable.")
  private List<String> deletedConfigs = new ArrayList<>();

  @Option(
      names = "--all",
      description =
          "Show every setting that is in effect on --node, or on the node with the lowest ID.")
  private boolean isDefaultShown;

  @Mixin private Connection connection = new Connection();
  @Mixin private Output output = new Output();

  @Override
  public Integer call() {
    if (isDefaultShown && !(configs.isEmpty() && deletedConfigs.isEmpty())) {
      throw CliException.usage("--all cannot be combined with --config or --delete-config");
    }
    if (subscription != null && node != null) {
      throw CliException.usage("--client-metrics cannot be combined with --node");
    }
    try (Admin admin = connection.admin()) {
      if (subscription != null) {
        apply(
            admin,
            new ConfigResource(ConfigResource.Type.CLIENT_METRICS, subscription),
            ConfigSource.DYNAMIC_CLIENT_METRICS_CONFIG,
            "subscription " + subscription,
            Output.object().put("subscription", subscription));
      } else {
        Integer id = node == null && !isDefaultShown ? null : liveNode(admin);
        apply(
            admin,
            new ConfigResource(ConfigResource.Type.BROKER, Objects.toString(id, "")),
            id == null
                ? ConfigSource.DYNAMIC_DEFAULT_BROKER_CONFIG
                : ConfigSource.DYNAMIC_BROKER_CONFIG,
            id == null ? "all nodes" : "node " + id,
            Output.object().put("node", id));
      }
    }
    return ExitCode.OK;
  }

  private void apply(
      Admin admin, ConfigResource resource, ConfigSource own, String subject, ObjectNode report) {
    List<AlterConfigOp> operations = ConfigOperations.of(configs, deletedConfigs);
    if (operations.isEmpty()) {
      ConfigOperations.print(
          ConfigOperations.read(admin, resource, subject).entries(),
          own,
          isDefaultShown,
          report,
          output);
    } else {
      ConfigOperations.apply(admin, resource, own, subject, operations, output);
      output.either("altered: " + subject, report.put("result", "altered"));
      ConfigOperations.echo(configs, output);
    }
  }

  /** The admin client would wait for an unknown node until its timeout. */
  private int liveNode(Admin admin) {
    return Failures.await(admin.describeCluster().nodes(), "list the nodes").stream()
        .mapToInt(Node::id)
        .filter(id -> node == null || id == node)
        .min()
        .orElseThrow(() ->
            new CliException(
                ExitCode.NOT_FOUND,
                "node %d is not running: see 'bin/milena cluster'".formatted(node)));
  }
}
