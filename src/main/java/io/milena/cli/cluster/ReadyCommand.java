package io.milena.cli.cluster;

import io.milena.cli.CliException;
import io.milena.cli.Connection;
import io.milena.cli.ExitCode;
import io.milena.cli.Failures;
import io.milena.cli.Output;
import java.time.Duration;
import java.util.Collection;
import java.util.Comparator;
import java.util.concurrent.Callable;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.common.Node;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** Waits until a cluster is available. */
@Command(
    name = "ready",
    mixinStandardHelpOptions = true,
    sortOptions = false,
    description = "Wait until a cluster is available, and show its nodes. Intended for scripts.",
    footerHeading = "%nExamples:%n",
    footer = {
      "  bin/milena ready && ./create-topics.sh",
      "  bin/milena ready --nodes 3 --timeout 60 --bootstrap broker.example:9092"
    })
public final class ReadyCommand implements Callable<Integer> {

  private static final Duration PAUSE = Duration.ofMillis(200);

  @Option(
      names = "--nodes",
      paramLabel = "N",
      defaultValue = "1",
      description = "Minimum number of available nodes. Default: ${DEFAULT-VALUE}.")
  private int nodesMin = 1;

  @Mixin private Connection connection = new Connection();
  @Mixin private Output output = new Output();

  @Override
  public Integer call() throws InterruptedException {
    long deadlineNanos = System.nanoTime() + connection.timeout().toNanos();
    while (true) {
      CliException blocker;
      try (Admin admin = connection.admin()) {
        var nodes = Failures.await(admin.describeCluster().nodes(), "list the nodes");
        if (nodes.size() >= nodesMin) {
          show(nodes);
          return ExitCode.OK;
        }
        blocker =
            new CliException(
                ExitCode.UNREACHABLE,
                "%d of %d nodes are available: use --timeout to wait longer"
                    .formatted(nodes.size(), nodesMin));
      } catch (CliException failure) {
        blocker = failure;
      }
      if (blocker.exitCode() != ExitCode.UNREACHABLE || System.nanoTime() > deadlineNanos) {
        throw blocker;
      }
      Thread.sleep(PAUSE);
    }
  }

  private void show(Collection<Node> nodes) {
    var report = Output.array();
    nodes.stream()
        .sorted(Comparator.comparingInt(Node::id))
        .forEach(node -> {
          report
              .addObject()
              .put("node", node.id())
              .put("host", node.host())
              .put("port", node.port());
          if (!output.isJson()) {
            output.line(
                "%s:%d (id: %d rack: %s)"
                    .formatted(node.host(), node.port(), node.id(), node.rack()));
          }
        });
    if (output.isJson()) {
      output.json(report);
    }
  }
}
