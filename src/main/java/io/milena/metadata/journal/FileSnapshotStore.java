package io.milena.metadata.journal;

import akka.dispatch.MessageDispatcher;
import akka.persistence.SelectedSnapshot;
import akka.persistence.SnapshotMetadata;
import akka.persistence.SnapshotSelectionCriteria;
import akka.persistence.serialization.Snapshot;
import akka.persistence.snapshot.japi.SnapshotStore;
import akka.serialization.Serialization;
import akka.serialization.SerializationExtension;
import com.typesafe.config.Config;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import scala.concurrent.Future;
import scala.jdk.javaapi.FutureConverters;

/**
 * The Akka Persistence snapshot store {@code milena.snapshot-store}. Each snapshot is one file that
 * is written atomically. If a snapshot is corrupt, the previous one is loaded instead.
 *
 * <p>The setting {@code dir} specifies the directory. If it is empty, the directory is {@code
 * snapshots} under {@code milena.journal.dir}.
 */
public final class FileSnapshotStore extends SnapshotStore {
  private final Serialization serialization = SerializationExtension.get(context().system());
  private final MessageDispatcher blocking =
      context().system().dispatchers().lookup("akka.actor.default-blocking-io-dispatcher");
  private final SnapshotFiles files;

  /** Called by Akka with the plugin's section of the configuration. */
  public FileSnapshotStore(Config config) {
    String directory = JournalDirectory.snapshots(config, context().system().settings().config());
    files = new SnapshotFiles(Path.of(directory));
  }

  @Override
  public Future<Optional<SelectedSnapshot>> doLoadAsync(
      String persistenceId, SnapshotSelectionCriteria criteria) {
    return async(() -> load(persistenceId, criteria));
  }

  @Override
  public Future<@Nullable Void> doSaveAsync(SnapshotMetadata metadata, Object snapshot) {
    byte[] data = serialization.serialize(new Snapshot(snapshot)).get();
    return asyncRun(() -> files.save(nameOf(metadata), data));
  }

  @Override
  public Future<@Nullable Void> doDeleteAsync(SnapshotMetadata metadata) {
    // In Akka, a timestamp of 0 matches any timestamp.
    return delete(
        metadata.persistenceId(),
        name ->
            name.sequenceNumber() == metadata.sequenceNr()
                && (metadata.timestamp() == 0 || name.timestampMs() == metadata.timestamp()));
  }

  @Override
  public Future<@Nullable Void> doDeleteAsync(
      String persistenceId, SnapshotSelectionCriteria criteria) {
    return delete(persistenceId, name -> isMatch(name, criteria));
  }

  private Optional<SelectedSnapshot> load(String persistenceId, SnapshotSelectionCriteria criteria)
      throws IOException {
    return files
        .newestIntact(persistenceId, name -> isMatch(name, criteria))
        .map(loaded ->
            SelectedSnapshot.create(
                new SnapshotMetadata(
                    persistenceId, loaded.name().sequenceNumber(), loaded.name().timestampMs()),
                serialization.deserialize(loaded.data(), Snapshot.class).get().data()));
  }

  private Future<@Nullable Void> delete(
      String persistenceId, Predicate<SnapshotFiles.Name> condition) {
    return asyncRun(() -> {
      for (SnapshotFiles.Name name : files.list(persistenceId)) {
        if (condition.test(name)) {
          files.delete(name);
        }
      }
    });
  }

  private static boolean isMatch(SnapshotFiles.Name name, SnapshotSelectionCriteria criteria) {
    return name.sequenceNumber() <= criteria.maxSequenceNr()
        && name.sequenceNumber() >= criteria.minSequenceNr()
        && name.timestampMs() <= criteria.maxTimestamp()
        && name.timestampMs() >= criteria.minTimestamp();
  }

  private static SnapshotFiles.Name nameOf(SnapshotMetadata metadata) {
    return new SnapshotFiles.Name(
        metadata.persistenceId(), metadata.sequenceNr(), metadata.timestamp());
  }

  private <T> Future<T> async(IoSupplier<T> action) {
    return FutureConverters.asScala(
        CompletableFuture.supplyAsync(
            () -> {
              try {
                return action.get();
              } catch (IOException e) {
                throw new UncheckedIOException(e);
              }
            },
            blocking));
  }

  private Future<@Nullable Void> asyncRun(IoRunnable action) {
    return FutureConverters.asScala(
        CompletableFuture.runAsync(
            () -> {
              try {
                action.run();
              } catch (IOException e) {
                throw new UncheckedIOException(e);
              }
            },
            blocking));
  }

  private interface IoSupplier<T> {
    T get() throws IOException;
  }

  private interface IoRunnable {
    void run() throws IOException;
  }
}
