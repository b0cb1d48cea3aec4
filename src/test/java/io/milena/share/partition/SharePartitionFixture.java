package io.milena.share.partition;

import static org.assertj.core.api.Assertions.assertThat;

import io.milena.broker.coordinator.Moment;
import io.milena.metadata.config.group.EffectiveGroupConfig;
import io.milena.share.Acknowledgement;
import io.milena.share.Acknowledgement.Type;
import io.milena.share.AcquireLimits;
import io.milena.share.AcquiredRange;
import io.milena.share.DeliveryTerms;
import io.milena.share.LockOwner;
import io.milena.share.state.ShareState;
import java.util.List;
import java.util.Map;
import java.util.Objects;

/** Drives a {@link SharePartition} as its actor does, with records of 100 bytes. */
abstract class SharePartitionFixture {
  static final LockOwner WORKER = new LockOwner("worker", "client");

  Moment now = new Moment(0, 0);
  SharePartition partition = create(Map.of());

  SharePartition create(Map<String, String> settings) {
    return create(settings, new ShareState(0, 0, List.of()));
  }

  SharePartition create(Map<String, String> settings, ShareState state) {
    Map<String, String> withoutBackoff = Map.of("group.share.retry.backoff.ms", "0");
    return new SharePartition(
        state, EffectiveGroupConfig.of(settings, withoutBackoff).share(), StateLimits.DEFAULT, now);
  }

  /** Reads records from a log with batches of 10. */
  void read(int count, DeliveryTerms terms) {
    for (int i = 0; i < count; i++) {
      partition.onRecord(partition.cursor(), 0, 100, partition.cursor() % 10 == 0, terms, now);
    }
  }

  List<AcquiredRange> acquire(int count) {
    return partition.acquire(WORKER, AcquireLimits.of(count, 1 << 20, true), now).ranges();
  }

  int finish(List<AcquiredRange> ranges, Type type) {
    assertThat(ranges).isNotEmpty();
    List<Acknowledgement> acknowledgements =
        ranges.stream()
            .map(range -> new Acknowledgement(range.firstOffset(), range.lastOffset(), type))
            .toList();
    assertThat(partition.acknowledge(WORKER.id(), acknowledgements, now)).isEmpty();
    return ranges.stream().mapToInt(AcquiredRange::size).sum();
  }

  StateWrite write() {
    StateWrite write = Objects.requireNonNull(partition.nextWrite(now));
    partition.onWritten(now);
    return write;
  }
}
