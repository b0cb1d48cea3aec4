package io.milena.node.launch;

import io.milena.cli.CliException;
import io.milena.cli.DataDirectory;
import io.milena.cli.ExitCode;
import io.milena.cli.service.ProcessReplacement;
import io.milena.node.settings.DataLocation;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** Starts one node, in the foreground or as a daemon. */
final class SingleNode {

  private SingleNode() {}

  static void start(StartArguments start, JavaCommands defaults)
      throws IOException, InterruptedException {
    Path path = locate(start);
    if (Files.isDirectory(path.resolve("node-1")) && !Files.isDirectory(path.resolve("metadata"))) {
      throw CliException.usage(
          "%1$s contains a multi-node cluster: start all nodes with --nodes, or one node with --data %1$s/node-1"
              .formatted(path));
    }
    JavaCommands commands = start.isDebug() ? defaults.withProperty("milena.debug=true") : defaults;
    if (!Files.exists(path)) {
      // The node removes the new directory if it fails to start.
      commands = commands.withProperty("milena.data.new=true");
    }
    DataDirectory data = DataDirectories.create(path);
    Optional<ProcessHandle> running = data.runningNode();
    if (running.isPresent()) {
      throw new CliException(
          ExitCode.CONFLICT,
          "a node is already running on %1$s (pid %2$d): check it with 'bin/milena status --data %1$s', or stop it with 'bin/milena stop --data %1$s'"
              .formatted(data.path(), running.get().pid()));
    }
    List<String> options = new ArrayList<>(start.nodeArguments());
    if (start.kafka().isPresent()) {
      options.addAll(List.of("--kafka", start.kafka().get()));
    }
    if (start.http().isPresent()) {
      options.addAll(List.of("--http", start.http().get()));
    }
    if (!start.isDaemon()) {
      data.deleteStatusFiles();
      data.writePid(ProcessReplacement.pid());
      ProcessReplacement.execute(commands.node(data.path(), options));
      return;
    }
    BackgroundNode node = BackgroundNode.spawn(commands, data, options, Map.of());
    if (new ReadinessWait(start.readyTimeout()).awaitUnlessWaitingForPeers(node)) {
      node.banner().ifPresent(banner -> System.out.print(banner.text(data.log().toString())));
    }
  }

  /** Returns the data directory, after checking that the node may write to it. */
  private static Path locate(StartArguments start) {
    if (start.data().isEmpty() && start.maySpecifyLogDirectories()) {
      Optional<Path> configured = DataLocation.checked(start.nodeArguments());
      if (configured.isPresent()) {
        return configured.get();
      }
    }
    Path data = start.data().isPresent() ? start.data().get() : DataDirectory.defaultPath();
    DataDirectories.checkOwnership(data, start);
    return data;
  }
}
