package io.milena.cli.log;

import io.milena.cli.CliException;
import io.milena.cli.DataDirectory;
import io.milena.cli.ExitCode;
import io.milena.common.OldRelease;
import io.milena.storage.DirectoryInUseException;
import io.milena.storage.DirectoryOwnership;
import io.milena.storage.LogDirectory;
import io.milena.storage.check.LogCheck;
import io.milena.storage.segment.LogFailedException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/**
 * Selects the logs that a command applies to, and locks them so that no node can use them
 * concurrently.
 */
public final class LogTargets {

  private static final String PARTITIONS = "partitions";

  @Option(
      names = "--data",
      paramLabel = "DIR",
      description =
          "The node's data directory. Default: MILENA_DATA, or 'data' in the Milena directory.")
  private @Nullable Path data;

  @Parameters(
      paramLabel = "DIR|PARTITION",
      description =
          "A partition such as orders-0, a log's directory, a directory of logs, or a data"
              + " directory. Default: all logs in the data directory.")
  private List<String> named = new ArrayList<>();

  private final Set<Path> wholeDirectories = new LinkedHashSet<>();

  /** Describes the logs that are missing from the log directories that {@link #logs} has listed. */
  List<String> missingLogs() {
    return wholeDirectories.stream().map(LogCheck::missingLogsIn).flatMap(List::stream).toList();
  }

  /** Returns the directories of the selected logs. */
  List<Path> logs() {
    Path root = data == null ? DataDirectory.defaultPath() : data;
    if (named.isEmpty()) {
      return logsOf(root);
    }
    Set<Path> logs = new LinkedHashSet<>();
    for (String name : named) {
      Path inData = root.resolve(PARTITIONS).resolve(name);
      if (Files.isDirectory(inData)) {
        logs.add(inData);
      } else if (Files.isDirectory(Path.of(name))) {
        Path directory = Path.of(name).toAbsolutePath().normalize();
        logs.addAll(LogCheck.isLog(directory) ? List.of(directory) : logsOf(directory));
      } else {
        throw new CliException(
            ExitCode.NOT_FOUND,
            "'%s' is neither a directory nor a partition in %s: specify the node's data directory with --data"
                .formatted(name, root.resolve(PARTITIONS)));
      }
    }
    logs.forEach(log -> rejectOldRelease(log.resolve("..")));
    return List.copyOf(logs);
  }

  private static void rejectOldRelease(Path holder) {
    if (DirectoryOwnership.isOfOldRelease(holder)) {
      throw new CliException(ExitCode.USAGE, OldRelease.rejection(holder.normalize().toString()));
    }
  }

  private List<Path> logsOf(Path directory) {
    Path inNode = directory.resolve(PARTITIONS);
    Path holder = Files.isDirectory(inNode) ? inNode : directory;
    if (!Files.isDirectory(holder)) {
      throw new CliException(ExitCode.NOT_FOUND, "no such directory: " + holder);
    }
    rejectOldRelease(holder);
    wholeDirectories.add(holder);
    return LogCheck.logsIn(holder);
  }

  /**
   * Runs a task while holding the locks of the logs' parent directories.
   *
   * @throws CliException if a node is using one of them
   */
  static <T> T locked(List<Path> logs, Supplier<T> task) {
    List<LogDirectory> locked = new ArrayList<>();
    try {
      for (Path holder : logs.stream().map(Path::getParent).distinct().toList()) {
        if (holder != null && LogDirectory.isLogDirectory(holder)) {
          locked.add(lock(holder));
        }
      }
      return task.get();
    } catch (LogFailedException failure) {
      throw new CliException(ExitCode.FAILURE, String.valueOf(failure.getMessage()), failure);
    } finally {
      locked.forEach(LogDirectory::close);
    }
  }

  /**
   * Locks a data directory until the result is closed.
   *
   * @throws CliException if a node is using it
   */
  public static LogDirectory lockNode(Path data) {
    rejectOldRelease(data.resolve(PARTITIONS));
    return lock(data.resolve(PARTITIONS));
  }

  private static LogDirectory lock(Path holder) {
    try {
      return LogDirectory.open(holder);
    } catch (LogFailedException failure) {
      if (!(failure.getCause() instanceof DirectoryInUseException)) {
        throw new CliException(ExitCode.FAILURE, String.valueOf(failure.getMessage()), failure);
      }
      throw new CliException(
          ExitCode.CONFLICT,
          "a node is using %s: stop it first with 'bin/milena stop --data %s'"
              .formatted(holder, holder.getParent()),
          failure);
    }
  }
}
