package io.milena.storage;

import io.milena.storage.batch.BatchHeader;
import io.milena.storage.segment.BatchScanner;
import io.milena.storage.segment.LogFiles;
import io.milena.storage.segment.Segment;
import io.milena.storage.segment.SegmentFile;
import io.milena.storage.segment.SegmentReader;
import io.milena.storage.segment.SegmentRegion;
import io.milena.storage.segment.SegmentSummary;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import org.jspecify.annotations.Nullable;

/**
 * Describes the segments of a view as files for downloads. Describing a complete sealed segment
 * reads only its first batch header. Its bytes are verified when they are requested.
 */
final class SegmentFiles {

  private final PublishedView view;
  private final Segment[] segments;

  SegmentFiles(PublishedView view) {
    this.view = view;
    this.segments = view.segments();
  }

  /** Returns the files that have readable records below an offset. */
  List<SegmentFile> list(long bound) throws IOException {
    List<SegmentFile> files = new ArrayList<>();
    for (int i = view.floor(view.logStartOffset()); i < segments.length; i++) {
      file(i, bound).ifPresent(files::add);
    }
    return files;
  }

  /** Returns the part of a segment that has readable records below an offset. */
  Optional<SegmentFile> file(int i, long bound) throws IOException {
    long from = Math.max(segments[i].baseOffset(), view.logStartOffset());
    if (bound <= from) {
      return Optional.empty();
    }
    SegmentFile whole = whole(i, from, bound);
    if (whole != null) {
      return Optional.of(whole);
    }
    SegmentReader reader = view.reader(i);
    SegmentReader.Located first = reader.find(from);
    int limit = bound >= view.endOffset(i) ? reader.sizeBytes() : reader.positionOf(bound);
    if (first == null || first.positionBytes() >= limit) {
      return Optional.empty(); // Compaction or DeleteRecords left nothing to read.
    }
    return Optional.of(part(i, first, limit, Math.min(bound, view.endOffset(i))));
  }

  /** Returns the batches that overlap a range of offsets within the log. */
  List<SegmentFile> batches(long from, long bound) throws IOException {
    List<SegmentFile> parts = new ArrayList<>();
    if (from >= bound) {
      return parts;
    }
    for (int i = view.floor(from); i < segments.length && segments[i].baseOffset() < bound; i++) {
      view.requireNoGapAfter(i, from, bound);
      SegmentFile whole = whole(i, from, bound);
      if (whole != null) {
        parts.add(whole);
        continue;
      }
      SegmentReader reader = view.reader(i);
      SegmentReader.Located first = reader.find(from);
      if (first == null || first.header().baseOffset() >= bound) {
        continue;
      }
      SegmentReader.Located after = bound >= view.endOffset(i) ? null : reader.find(bound);
      int limit = reader.sizeBytes();
      long end = view.endOffset(i);
      if (after != null) {
        boolean shared = after.header().baseOffset() < bound;
        limit = after.positionBytes() + (shared ? after.header().sizeBytes() : 0);
        end = shared ? after.header().nextOffset() : after.header().baseOffset();
      }
      parts.add(part(i, first, limit, end));
    }
    return parts;
  }

  /** Describes a sealed segment from its summary, or returns null unless a range covers it. */
  private @Nullable SegmentFile whole(int i, long from, long bound) throws IOException {
    Segment segment = segments[i];
    SegmentSummary summary = segment.summary();
    if (i == segments.length - 1
        || from > segment.baseOffset()
        || bound < view.endOffset(i)
        || summary == null
        || summary.sizeBytes() != segment.sizeBytes()) {
      return null;
    }
    BatchHeader first = BatchScanner.headers(segment.channel(), 0, summary.sizeBytes()).next();
    return first == null
        ? null
        : describe(
            i,
            new SegmentReader.Located(0, first),
            summary.sizeBytes(),
            view.endOffset(i),
            summary.maxTimestampMs() < 0 ? first.maxTimestamp() : summary.maxTimestampMs());
  }

  private SegmentFile part(int i, SegmentReader.Located first, int limit, long endOffset)
      throws IOException {
    SegmentReader.Located newest =
        view.reader(i).maxTimestampBatch(first.header().baseOffset(), endOffset);
    return describe(
        i, first, limit, endOffset, (newest == null ? first : newest).header().maxTimestamp());
  }

  private SegmentFile describe(
      int i, SegmentReader.Located first, int limit, long endOffset, long newestTimestampMs)
      throws IOException {
    Segment segment = segments[i];
    int start = first.positionBytes();
    long firstOffset = start == 0 ? segment.baseOffset() : first.header().baseOffset();
    SegmentRegion region =
        new SegmentRegion(segment.channel(), start, limit - start, first.header().baseOffset());
    boolean isSealed = i < segments.length - 1;
    return new SegmentFile(
        segment.baseOffset(),
        endOffset,
        region.sizeInBytes(),
        (offset, length) -> {
          view.reader(i).requireValidBytes(firstOffset, start + offset, start + offset + length);
          return length == region.sizeInBytes() ? region : region.slice(offset, length);
        },
        first.header().maxTimestamp(),
        newestTimestampMs,
        "%x-%x-%x-%x".formatted(segment.fileId(), start, limit, view.epochAt(endOffset - 1) + 1),
        isSealed,
        isSealed && start == 0 && limit == segment.sizeBytes()
            ? LogFiles.changedMs(segment.file(), segment.fileId())
            : OptionalLong.empty());
  }
}
