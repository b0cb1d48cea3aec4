package io.milena.storage.producer;

import io.milena.storage.batch.AppendOrigin;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.TimeUnit;

/**
 * Tracks the producers that are starting a transaction in this partition and whose verification
 * with the transaction coordinator is pending. A verification for one transaction must not admit a
 * late batch into the next. Each verification therefore has an ID, which is valid until the
 * producer's next batch or marker is appended.
 */
final class Verifications {

  /**
   * Beyond this limit the oldest verification is evicted, and its producer must be verified again.
   */
  private static final int PENDING_MAX = 10_000;

  /** A producer that was rejected or has died never ends its verification. */
  static final long EXPIRATION_MS = TimeUnit.MINUTES.toMillis(30);

  /**
   * The pending verification of a producer.
   *
   * @param epoch the latest epoch seen; a fenced instance of the producer may still be sending too
   * @param firstSequence the lowest sequence number seen in that epoch
   */
  private record PendingVerification(long number, short epoch, int firstSequence) {}

  private final Map<Long, PendingVerification> byProducer =
      new LinkedHashMap<>(0) {
        @Override
        protected boolean removeEldestEntry(Map.Entry<Long, PendingVerification> eldest) {
          return size() > PENDING_MAX;
        }
      };

  /** The last ID assigned. IDs are never 0 and never reused. */
  private long last;

  /** The verifications up to this ID are removed at {@link #nextExpirationMs}. */
  private long lastExpiring;

  private long nextExpirationMs = Long.MIN_VALUE;

  /** Returns the ID of a producer's pending verification, starting one if there is none. */
  long begin(long producerId, short epoch, int sequence) {
    PendingVerification request = byProducer.get(producerId);
    if (request == null
        || epoch > request.epoch()
        || (epoch == request.epoch() && sequence < request.firstSequence())) {
      request =
          new PendingVerification(request == null ? ++last : request.number(), epoch, sequence);
      byProducer.put(producerId, request);
    }
    return request.number();
  }

  boolean isCurrent(long producerId, AppendOrigin origin) {
    PendingVerification request = byProducer.get(producerId);
    return request != null && request.number() == origin.verification();
  }

  /** Returns whether an earlier batch of the producer has arrived but has not been appended yet. */
  boolean hasEarlierPendingBatch(long producerId, short epoch, int sequence) {
    PendingVerification request = byProducer.get(producerId);
    return request != null && request.epoch() == epoch && request.firstSequence() < sequence;
  }

  /** Removes verifications that have been pending for at least {@link #EXPIRATION_MS}. */
  void removeExpired(long nowMs) {
    if (nowMs >= nextExpirationMs) {
      byProducer.values().removeIf(pending -> pending.number() <= lastExpiring);
      lastExpiring = last;
      nextExpirationMs = nowMs + EXPIRATION_MS;
    }
  }

  void end(long producerId) {
    if (!byProducer.isEmpty()) {
      byProducer.remove(producerId);
    }
  }
}
