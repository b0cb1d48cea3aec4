package io.milena.storage;

import io.milena.storage.segment.LogFiles;
import io.milena.storage.segment.Segment;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.OptionalLong;
import java.util.stream.Stream;

/**
 * The segments of a log in offset order, with the active segment last. The list is never empty. It
 * also tracks removed segments whose files are retained for readers of older views. Confined to the
 * log's owner thread.
 */
final class SegmentList {

  private record Expiring(Segment segment, long deadlineMs) {}

  /** Removed segments in deadline order. Those without a deadline are queued in arrival order. */
  private final ArrayDeque<Expiring> expiring = new ArrayDeque<>(0);

  /** Copied on write, because views share the array. */
  private Segment[] segments;

  private long sealedBytes;

  SegmentList(Segment[] segments) {
    this.segments = segments;
    this.sealedBytes = sum(segments);
  }

  /** Returns the segments. The caller must not modify the array. */
  Segment[] array() {
    return segments;
  }

  /** Returns the segment that receives appends. */
  Segment active() {
    return segments[segments.length - 1];
  }

  int count() {
    return segments.length;
  }

  Segment get(int index) {
    return segments[index];
  }

  /** Returns the total size of all segments except the active one. */
  long sealedBytes() {
    return sealedBytes;
  }

  List<Long> baseOffsets() {
    return Stream.of(segments).map(Segment::baseOffset).toList();
  }

  /** Seals the active segment and makes the given segment active. */
  void roll(Segment next) {
    active().seal();
    sealedBytes += active().sizeBytes();
    Segment[] grown = Arrays.copyOf(segments, segments.length + 1);
    grown[segments.length] = next;
    segments = grown;
  }

  /** Removes the segments in an index range (end exclusive) without deleting their files. */
  List<Segment> remove(int from, int to) {
    List<Segment> retained = new ArrayList<>(List.of(segments));
    List<Segment> removed = new ArrayList<>(retained.subList(from, to));
    retained.subList(from, to).clear();
    replaceAll(retained);
    return removed;
  }

  /** Replaces the segments in an index range (end exclusive) with one segment. */
  void replace(int from, int to, Segment segment) {
    List<Segment> next = new ArrayList<>(List.of(segments));
    next.subList(from, to).clear();
    next.add(from, segment);
    replaceAll(next);
  }

  /** Replaces all segments with the given one. */
  void restart(Segment first) {
    replaceAll(List.of(first));
  }

  private void replaceAll(List<Segment> next) {
    segments = next.toArray(Segment[]::new);
    sealedBytes = sum(segments);
  }

  private static long sum(Segment[] segments) {
    long bytes = 0;
    for (int i = 0; i < segments.length - 1; i++) {
      bytes += segments[i].sizeBytes();
    }
    return bytes;
  }

  /**
   * Marks the files of a removed segment for deletion.
   *
   * @param deadlineMs the wall-clock time until which readers may use the files
   */
  void expire(Segment segment, long deadlineMs) throws IOException {
    segment.rename(LogFiles.DELETED);
    expiring.add(new Expiring(segment, deadlineMs));
  }

  /**
   * Removes and returns the segments whose deadline has passed. The caller must dispose of them.
   */
  List<Segment> takeExpired(long nowMs) {
    List<Segment> taken = new ArrayList<>();
    while (!expiring.isEmpty() && expiring.peek().deadlineMs() <= nowMs) {
      taken.add(expiring.remove().segment());
    }
    return taken;
  }

  /** Returns the next deletion deadline, or empty if no deletion is pending. */
  OptionalLong nextExpiryMs() {
    Expiring next = expiring.peek();
    return next == null ? OptionalLong.empty() : OptionalLong.of(next.deadlineMs());
  }

  /** Closes all files, including those of removed segments. */
  void closeQuietly() throws IOException {
    for (Segment segment : segments) {
      segment.closeQuietly();
    }
    for (Expiring removed : expiring) {
      removed.segment().closeQuietly();
    }
  }
}
