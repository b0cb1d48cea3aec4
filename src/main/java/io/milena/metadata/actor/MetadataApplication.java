package io.milena.metadata.actor;

import io.milena.metadata.image.MetadataDelta;
import io.milena.metadata.image.MetadataImage;
import io.milena.metadata.image.MetadataRecord;
import io.milena.metadata.image.MetadataRecordCodec;
import io.milena.metadata.image.MetadataReplay;
import io.milena.metadata.raft.DurableState;
import io.milena.metadata.raft.Entry;
import io.milena.metadata.raft.EntryPayload;
import io.milena.metadata.raft.Snapshot;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * The Raft state machine, which applies committed entries to the metadata image. Only one actor may
 * use an instance.
 */
final class MetadataApplication {

  private final MetadataPublisher publisher;
  private final long snapshotBytes;
  private MetadataImage image = MetadataImage.EMPTY;
  private long appliedIndex;
  private long bytesSinceSnapshot;

  MetadataApplication(MetadataPublisher publisher, long snapshotBytes) {
    this.publisher = publisher;
    this.snapshotBytes = snapshotBytes;
  }

  /** Returns the image after all entries of a log, without publishing it. */
  static MetadataImage replay(DurableState log) {
    var application = new MetadataApplication(new MetadataPublisher(), Long.MAX_VALUE);
    application.install(log.snapshot());
    log.entries().forEach(application::apply);
    return application.image;
  }

  /** Returns the image with all entries up to {@link #appliedIndex} applied. */
  MetadataImage image() {
    return image;
  }

  /** Returns the index of the last applied entry, including entries without metadata records. */
  long appliedIndex() {
    return appliedIndex;
  }

  /** A snapshot to pass to Raft. */
  @SuppressWarnings("ArrayRecordComponent") // The bytes are never modified.
  record Taken(long index, byte[] data) {}

  /** Replaces the image with the one in a snapshot. */
  void install(Snapshot snapshot) {
    MetadataImage before = publisher.image();
    image =
        snapshot.data().length == 0
            ? MetadataImage.EMPTY
            : MetadataRecordCodec.decodeImage(snapshot.data());
    appliedIndex = snapshot.position().index();
    bytesSinceSnapshot = 0;
    publisher.publish(
        union(MetadataReplay.everything(before), MetadataReplay.everything(image)), image);
  }

  /** Applies a committed entry and publishes the image; returns the entry's records. */
  List<MetadataRecord> apply(Entry entry) {
    List<MetadataRecord> records = List.of();
    switch (entry.payload()) {
      case EntryPayload.Command command -> {
        records = MetadataRecordCodec.decode(command.data());
        MetadataReplay.Applied applied = MetadataReplay.apply(image, entry.index(), records);
        image = applied.image();
        bytesSinceSnapshot += command.sizeBytes();
        publisher.publish(applied.delta(), image);
      }
      case EntryPayload.EpochStart _, EntryPayload.MembershipChanged _ -> {}
    }
    appliedIndex = entry.index();
    return records;
  }

  /** Returns a snapshot of the image if enough bytes have been applied since the previous one. */
  Optional<Taken> takeSnapshot() {
    if (bytesSinceSnapshot < snapshotBytes) {
      return Optional.empty();
    }
    bytesSinceSnapshot = 0;
    return Optional.of(new Taken(appliedIndex, MetadataRecordCodec.encodeImage(image)));
  }

  private static MetadataDelta union(MetadataDelta one, MetadataDelta other) {
    return new MetadataDelta(
        union(one.topics(), other.topics()),
        union(one.replicaSets(), other.replicaSets()),
        union(one.nodes(), other.nodes()),
        union(one.configs(), other.configs()));
  }

  private static <T> Set<T> union(Set<T> one, Set<T> other) {
    Set<T> all = new HashSet<>(one);
    all.addAll(other);
    return all;
  }
}
