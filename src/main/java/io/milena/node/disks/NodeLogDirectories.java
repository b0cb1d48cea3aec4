package io.milena.node.disks;

import io.milena.replication.Replica;
import io.milena.replication.actor.LocalReplicas;
import io.milena.replication.actor.LogDirectories;
import java.io.IOException;
import java.nio.file.FileStore;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Collectors;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;

/** Exposes a node's log directories and replicas to the request handlers. */
public record NodeLogDirectories(LogDirectories directories, LocalReplicas replicas)
    implements io.milena.broker.nodes.LogDirectories {

  @Override
  public List<LogDirectory> list() {
    Set<Path> usable =
        directories.usable().stream()
            .map(io.milena.storage.LogDirectory::path)
            .collect(Collectors.toSet());
    return directories.paths().stream().map(path -> describe(path, usable.contains(path))).toList();
  }

  @Override
  public Map<String, Boolean> stalls() {
    List<Path> hung =
        replicas.all().stream()
            .map(Replica::stalledDirectory)
            .filter(Objects::nonNull)
            .distinct()
            .map(Path::of)
            .toList();
    return directories.usable().stream()
        .collect(
            Collectors.toMap(
                it -> it.path().toString(),
                it ->
                    it.progress().isStalled()
                        || hung.stream().anyMatch(log -> it.path().equals(log.getParent()))));
  }

  private LogDirectory describe(Path path, boolean usable) {
    if (usable) {
      try {
        FileStore store = Files.getFileStore(path);
        return new LogDirectory(
            path.toString(),
            Errors.NONE,
            store.getTotalSpace(),
            store.getUsableSpace(),
            directories.isCordoned(path));
      } catch (IOException e) {
        // The directory has just failed, and is reported as such below.
      }
    }
    return new LogDirectory(
        path.toString(),
        Errors.KAFKA_STORAGE_ERROR,
        UNKNOWN_BYTES,
        UNKNOWN_BYTES,
        directories.isCordoned(path));
  }

  @Override
  public int quarantinedCount() {
    return replicas.quarantinedCount();
  }

  @Override
  public List<FutureLog> futureLogs() {
    return replicas.moves().moving().stream()
        .map(log ->
            new FutureLog(
                log.partition(),
                log.target().path().toString(),
                log.copiedBytes(),
                log.offsetLag()))
        .toList();
  }

  @Override
  public @Nullable String pathOf(TopicPartition partition) {
    return replicas.directoryOf(partition);
  }

  @Override
  public Errors move(TopicPartition partition, String path, long bytesPerSecondMax) {
    return replicas.moves().request(partition, path, bytesPerSecondMax);
  }

  @Override
  public boolean hasMoveFailed(TopicPartition partition) {
    return replicas.moves().hasFailed(partition);
  }
}
