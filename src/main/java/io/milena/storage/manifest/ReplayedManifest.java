package io.milena.storage.manifest;

import java.io.IOException;
import java.nio.file.Path;
import org.apache.kafka.common.Uuid;
import org.jspecify.annotations.Nullable;

/**
 * The result of replaying the manifest of a log, with which its recovery begins.
 *
 * @param state the state of the log's owner. It is the manifest of {@code stored} if that belongs
 *     to the expected partition, and is empty otherwise.
 * @param stored the valid entries of the file, or null if it has none
 * @param writer stores the events of the recovery
 */
public record ReplayedManifest(
    LogManifest state, ManifestFile.@Nullable Content stored, ManifestFile.Writer writer) {

  /** Replays a manifest on this thread. No other thread may be writing it. */
  public static ReplayedManifest read(
      Path directory, Uuid topicId, int partition, ManifestFile.Writer writer) throws IOException {
    ManifestFile.Content stored = ManifestFile.read(directory);
    return new ReplayedManifest(
        stored != null && stored.manifest().isOf(topicId, partition)
            ? stored.manifest()
            : new LogManifest(topicId, partition),
        stored,
        writer);
  }
}
