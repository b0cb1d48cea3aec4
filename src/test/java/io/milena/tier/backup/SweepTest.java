package io.milena.tier.backup;

import static org.assertj.core.api.Assertions.assertThat;

import io.milena.metadata.image.tier.ObjectId;
import io.milena.metadata.image.tier.TierImage;
import io.milena.metadata.image.tier.TierPointer;
import io.milena.metadata.image.tier.TierState;
import io.milena.tier.format.Bucket;
import io.milena.tier.format.Manifest;
import io.milena.tier.format.RestorePoint;
import io.milena.tier.format.RestorePoint.Coverage;
import io.milena.tier.format.SeriesWriter;
import io.milena.tier.format.StoredPoints;
import io.milena.tier.store.Content;
import io.milena.tier.store.MemoryStore;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import org.apache.kafka.common.Uuid;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class SweepTest {
  private static final Uuid ID = new Uuid(7, 7);
  private static final int CURRENT = 5;

  private final Bucket bucket = new Bucket(new MemoryStore(), new Random(1)::nextLong);
  private long namespace;

  @BeforeEach
  void createNamespace() throws IOException {
    namespace = bucket.createNamespace(ID);
  }

  /** The backup was disabled during the first point, and enabled before its pointer was cleared. */
  @Test
  void keepsOldObjectsOfAPartitionThatTheOldestPointDoesNotCover() throws IOException {
    ObjectId referenced = oldManifest();
    ObjectId garbage = oldManifest();
    List<TierState.Point> points =
        List.of(
            point(1, Coverage.NONE, TierPointer.NONE),
            point(2, Coverage.ALL, TierPointer.NONE.endingAt(10, 0, referenced)));

    Sweep.run(
        bucket, new TierImage(generation(CURRENT).withPoints(points), TierImage.EMPTY.pointers()));

    assertThat(bucket.isIntact(referenced)).isTrue();
    assertThat(bucket.isIntact(garbage)).isFalse();
  }

  private TierState generation(int generation) {
    return new TierState(
        new TierState.Home("file:/bucket", namespace, ID), generation, 0, List.of(), null);
  }

  private ObjectId oldManifest() throws IOException {
    return new SeriesWriter(bucket, generation(1), bucket.random(), 0, 10)
        .storeManifest(new Content(), new Manifest(List.of(), 0, 0, 0, false));
  }

  private TierState.Point point(long timeMs, Coverage coverage, TierPointer pointer)
      throws IOException {
    var topic =
        new RestorePoint.SavedTopic(
            "t", ID, false, 1, Map.of(), Map.of(), coverage, List.of(pointer));
    var point =
        new RestorePoint(
            timeMs,
            ID,
            false,
            false,
            0,
            0,
            List.of(topic),
            List.of(),
            0,
            Optional.empty(),
            0,
            Optional.empty(),
            List.of(),
            false,
            List.of());
    return new StoredPoints(bucket).write(generation(CURRENT), point, null);
  }
}
