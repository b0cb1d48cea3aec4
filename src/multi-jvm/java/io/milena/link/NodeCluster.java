package io.milena.link;

import io.milena.NodeProcesses;
import io.milena.testing.process.NodeProcess;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;

/** Three node processes with the IDs 0 to 2. */
final class NodeCluster implements AutoCloseable {

  final List<NodeProcess> nodes = new ArrayList<>();

  /** Creates the nodes without starting them. */
  NodeCluster(Path directory) throws IOException {
    for (int id = 0; id < 3; id++) {
      nodes.add(
          new NodeProcess(
              NodeProcesses.builtIn(Path.of("")),
              directory.resolve("node-" + id),
              NodeProcess.Location.onLoopback(),
              Files.createDirectories(Path.of("target/test-logs"))
                  .resolve("link-" + directory.getFileName() + "-" + id + ".log"),
              List.of(
                  "node.id=" + id,
                  "default.replication.factor=3",
                  "min.insync.replicas=2",
                  "offsets.topic.num.partitions=2",
                  "transaction.state.log.num.partitions=2",
                  "log.cleaner.backoff.ms=500",
                  "milena.cluster.session.timeout=10s")));
    }
    nodes.forEach(node -> node.setting("milena.cluster.join=" + bootstrap()));
  }

  String bootstrap() {
    return nodes.stream().map(NodeProcess::bootstrap).collect(Collectors.joining(","));
  }

  void start() throws Exception {
    NodeProcess.startAll(nodes);
  }

  void kill() {
    nodes.forEach(NodeProcess::close);
  }

  @Override
  public void close() {
    kill();
  }
}
