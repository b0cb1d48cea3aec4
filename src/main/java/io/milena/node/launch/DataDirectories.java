package io.milena.node.launch;

import io.milena.cli.CliException;
import io.milena.cli.DataDirectory;
import io.milena.cli.ExitCode;
import io.milena.node.settings.DataLocation;
import io.milena.storage.DirectoryOwnership;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/** Checks and creates data directories before a node starts. */
final class DataDirectories {

  private DataDirectories() {}

  /**
   * Fails if the directory, or a log directory in the arguments, holds logs that are not Milena's.
   * The node performs the same check, but the launcher writes the log and PID files before that.
   */
  static void checkOwnership(Path data, StartArguments start) {
    if (DirectoryOwnership.isDataDirectory(data.resolve("node-1"))) {
      return; // a local cluster, whose node directories are checked individually
    }
    if (start.maySpecifyLogDirectories()) {
      List<String> arguments = new ArrayList<>(List.of("--data", data.toString()));
      arguments.addAll(start.nodeArguments());
      var _ = DataLocation.checked(arguments);
    } else {
      DataLocation.checkOwnership(data, Map.of());
    }
  }

  /** Creates a data directory, accessible only to its owner, unless it exists. */
  static DataDirectory create(Path data) throws IOException {
    try {
      Files.createDirectories(
          data.resolve("logs"),
          PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rwx------")));
    } catch (IOException e) {
      throw new CliException(ExitCode.FAILURE, notWritable(data), e);
    }
    if (!Files.isWritable(data)) {
      throw new CliException(ExitCode.FAILURE, notWritable(data));
    }
    return new DataDirectory(data.toRealPath());
  }

  private static String notWritable(Path data) {
    return "cannot write to the data directory %s: check its owner and permissions, or specify another directory with --data"
        .formatted(data);
  }
}
