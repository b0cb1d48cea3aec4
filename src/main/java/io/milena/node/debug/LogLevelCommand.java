package io.milena.node.debug;

import com.fasterxml.jackson.databind.node.ArrayNode;
import io.milena.broker.configs.LogLevels;
import io.milena.cli.CliException;
import io.milena.cli.Connection;
import io.milena.cli.ExitCode;
import io.milena.cli.Failures;
import io.milena.cli.Output;
import io.milena.cli.Table;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.Callable;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.Config;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.config.ConfigResource;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Shows and changes the log levels of running nodes (KIP-412). */
@Command(
    name = "log-level",
    mixinStandardHelpOptions = true,
    sortOptions = false,
    description = {
      "Show or change the log levels of running nodes.",
      "A change lasts until the node's process exits. Without a logger, lists the loggers whose"
          + " level differs from their parent's."
    },
    footerHeading = "%nExamples:%n",
    footer = {
      "  bin/milena debug log-level",
      "  bin/milena debug log-level io.milena.replication debug --node 2",
      "  bin/milena debug log-level io.milena.replication --reset"
    })
final class LogLevelCommand implements Callable<Integer> {

  @Parameters(
      index = "0",
      arity = "0..1",
      paramLabel = "LOGGER",
      description = "A class, a package, or root.")
  private @Nullable String logger;

  @Parameters(
      index = "1",
      arity = "0..1",
      paramLabel = "LEVEL",
      description = "The new level: off, error, warn, info, debug or trace.")
  private @Nullable String level;

  @Option(names = "--reset", description = "Restore the level that the logger had at startup.")
  private boolean resets;

  @Option(
      names = "--node",
      paramLabel = "ID",
      description = "Only this node. Repeatable. Default: all live nodes.")
  private List<Integer> nodes = new ArrayList<>();

  @Mixin private Connection connection = new Connection();
  @Mixin private Output output = new Output();

  @Override
  public Integer call() {
    if (resets && (logger == null || level != null)) {
      throw CliException.usage("--reset takes a logger and no level");
    }
    Table table = new Table("NODE", "LOGGER", "LEVEL");
    ArrayNode json = Output.array();
    try (Admin admin = connection.admin()) {
      for (int node : selectedNodes(admin)) {
        ConfigResource resource =
            new ConfigResource(ConfigResource.Type.BROKER_LOGGER, Integer.toString(node));
        if (resets || level != null) {
          Failures.await(
              admin.incrementalAlterConfigs(Map.of(resource, List.of(operation()))).all(),
              "change the log level of node " + node);
        }
        Config levels =
            Failures.await(
                admin.describeConfigs(List.of(resource)).values().get(resource),
                "list the log levels of node " + node);
        for (ConfigEntry entry : shown(levels, node)) {
          table.row(node, entry.name(), entry.value());
          json.addObject()
              .put("node", node)
              .put("logger", entry.name())
              .put("level", entry.value());
        }
        if (logger != null && level != null) {
          List<String> unaffected = unaffectedDescendants(logger, levels);
          if (!unaffected.isEmpty()) {
            output.note(
                "On node %d, these loggers keep their own level: %s"
                    .formatted(node, String.join(", ", unaffected)));
          }
        }
      }
    }
    output.either(table, json);
    return ExitCode.OK;
  }

  private List<Integer> selectedNodes(Admin admin) {
    List<Integer> live =
        Failures.await(admin.describeCluster().nodes(), "list the nodes").stream()
            .map(Node::id)
            .sorted()
            .toList();
    for (int node : nodes) {
      if (!live.contains(node)) {
        throw new CliException(
            ExitCode.NOT_FOUND, "node " + node + " is not live: see 'bin/milena cluster'");
      }
    }
    return nodes.isEmpty() ? live : nodes;
  }

  private AlterConfigOp operation() {
    return level == null
        ? new AlterConfigOp(new ConfigEntry(logger, ""), AlterConfigOp.OpType.DELETE)
        : new AlterConfigOp(
            new ConfigEntry(logger, level.toUpperCase(Locale.ROOT)), AlterConfigOp.OpType.SET);
  }

  private List<ConfigEntry> shown(Config levels, int node) {
    if (logger == null) {
      return levels.entries().stream()
          .filter(entry -> !isInherited(entry, levels))
          .sorted(Comparator.comparing(ConfigEntry::name))
          .toList();
    }
    ConfigEntry entry = levels.get(logger);
    if (entry == null) {
      throw new CliException(
          ExitCode.NOT_FOUND, "node " + node + " has no logger '" + logger + "'");
    }
    return List.of(entry);
  }

  /** Describes the descendants of a logger that override its level with a different one. */
  static List<String> unaffectedDescendants(String logger, Config levels) {
    String level = levels.get(logger).value();
    return levels.entries().stream()
        .filter(entry ->
            logger.equals(LogLevels.ROOT)
                || entry.name().startsWith(logger + ".")
                || entry.name().startsWith(logger + "$"))
        .filter(entry -> !entry.value().equals(level) && !isInherited(entry, levels))
        .map(entry -> entry.name() + " (" + entry.value() + ")")
        .sorted()
        .toList();
  }

  private static boolean isInherited(ConfigEntry entry, Config levels) {
    int end = Math.max(entry.name().lastIndexOf('.'), entry.name().lastIndexOf('$'));
    ConfigEntry parent = levels.get(end < 0 ? LogLevels.ROOT : entry.name().substring(0, end));
    return !entry.name().equals(LogLevels.ROOT)
        && parent != null
        && parent.value().equals(entry.value());
  }
}
