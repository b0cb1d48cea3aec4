package io.milena.share;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.TreeMap;
import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;

/**
 * Finds out which letters of one source partition are outdated, by reading it from their records to
 * its end. The copy of an outdated letter could undo a later record with the same key.
 */
final class LaterRecords {

  private final String group;

  /** The letters whose records have not been read yet, by the offset of those records. */
  private final NavigableMap<Long, List<Letter>> unread = new TreeMap<>();

  /** The hash of the key of each letter whose record was found, or 0 if it has no key. */
  private final Map<Letter, Long> found = new IdentityHashMap<>();

  /** The latest offset of each of those keys. Equal hashes can only hold back a letter. */
  private final Map<Long, Long> latest = new HashMap<>();

  private long nextOffset;

  /**
   * @param letters letters that state the offsets of their records
   * @param group the share group of all letters, or an empty string
   */
  LaterRecords(List<Letter> letters, String group) {
    this.group = group;
    letters.stream()
        .filter(LaterRecords::needsCheck)
        .forEach(each -> unread.computeIfAbsent(each.offset(), _ -> new ArrayList<>()).add(each));
    nextOffset = unread.isEmpty() ? 0 : unread.firstKey();
  }

  static boolean needsCheck(Letter letter) {
    return letter.content().key() != null || letter.isVerbatim() || !letter.hasPayload();
  }

  /** Reads the records that exist now, and that no earlier call has read. */
  void catchUp(Redriver.Partitions partitions, TopicPartition source) {
    if (needsMore()) {
      nextOffset = partitions.scan(source, nextOffset, this::accept);
      unread.clear();
    }
  }

  private boolean needsMore() {
    return !unread.isEmpty() || !latest.isEmpty();
  }

  private boolean accept(Redriver.Stored record) {
    ByteBuffer key = record.key();
    long hash = key == null ? 0 : DeliveryHeaders.hash(key);
    for (Letter letter : unread.getOrDefault(record.offset(), List.of())) {
      if (isOriginal(record, letter)) {
        found.put(letter, hash);
        if (key != null) {
          latest.put(hash, record.offset());
        }
      }
    }
    unread.headMap(record.offset(), true).clear();
    // The copy of a job that failed in another group too is no news to this one.
    if (group.isEmpty() || !Redrive.isForOtherGroup(record.headers(), group)) {
      latest.replace(hash, record.offset());
    }
    return needsMore();
  }

  private static boolean isOriginal(Redriver.Stored record, Letter letter) {
    return !letter.hasPayload()
        || (Objects.equals(record.key(), letter.content().key())
            && (!letter.isVerbatim()
                || Objects.equals(record.value().get(), letter.content().value())));
  }

  /** Returns why a letter is outdated as of the last {@link #catchUp}, or null if it is not. */
  @Nullable String whyOutdated(Letter letter) {
    Long key = found.get(letter);
    if (key == null) {
      // Without a payload either, the letter fails when its record is to be copied.
      return needsCheck(letter) && letter.hasPayload()
          ? "its original is no longer in %s or differs from it, so a later record may have replaced it"
              .formatted(letter.source())
          : null;
    }
    long offset = latest.getOrDefault(key, -1L);
    return offset > letter.offset()
        ? "it would overwrite the later record with the same key at offset %d of %s"
            .formatted(offset, letter.source())
        : null;
  }
}
