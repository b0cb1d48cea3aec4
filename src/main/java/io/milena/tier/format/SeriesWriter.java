package io.milena.tier.format;

import io.milena.metadata.image.tier.ObjectId;
import io.milena.metadata.image.tier.TierState;
import io.milena.storage.segment.CompactionState;
import io.milena.tier.store.Content;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

/**
 * Stores the objects of one series. Each object lists its own chunks in an index, and the last one
 * of an upload also has the manifest, so that a small upload is one request. The methods block.
 *
 * @param pageEntries the number of chunks in a page
 */
public record SeriesWriter(
    Bucket bucket, TierState state, long series, int leaderEpoch, int pageEntries) {
  /**
   * Stores chunks, and returns their entries.
   *
   * @param index lists the chunks in {@code data} as parts of {@link ObjectId#SELF}
   */
  public List<Extent> storeChunks(Content data, Manifest index) throws IOException {
    return index.entries().isEmpty()
        ? List.of()
        : index.storedIn(put(data, index, false)).entries();
  }

  /**
   * Stores a manifest together with its last chunks, if these refer to {@link ObjectId#SELF}. Each
   * full run of other chunks moves to a page.
   */
  public ObjectId storeManifest(Content data, Manifest manifest) throws IOException {
    Root root = new Root(manifest);
    for (Extent entry : manifest.entries()) {
      root.add(entry);
    }
    return root.store(data);
  }

  /**
   * Stores a manifest of existing chunks, without holding more than one page of them.
   *
   * @param template provides everything but the entries
   */
  public ObjectId storeManifest(Manifest template, ChunkCursor chunks) throws IOException {
    Root root = new Root(template);
    for (Extent chunk = chunks.next(); chunk != null; chunk = chunks.next()) {
      root.add(chunk);
    }
    return root.store(new Content());
  }

  /** The entries of a manifest that is being written. */
  private final class Root {
    private final Manifest template;
    private final List<Extent> entries = new ArrayList<>();
    private final List<Extent> run = new ArrayList<>();

    Root(Manifest template) {
      this.template = template;
    }

    void add(Extent entry) throws IOException {
      if (run.size() == pageEntries) {
        entries.add(storePage(template.with(run, CompactionState.NONE)));
        run.clear();
      }
      run.add(entry);
      if (entry.isPage() || entry.object().equals(ObjectId.SELF)) {
        entries.addAll(run);
        run.clear();
      }
    }

    ObjectId store(Content data) throws IOException {
      entries.addAll(run);
      return put(data, template.with(entries, CompactionState.NONE), true);
    }
  }

  private Extent storePage(Manifest page) throws IOException {
    List<Extent> chunks = page.entries();
    return new Extent(
        put(new Content(), page, true),
        chunks.getFirst().baseOffset(),
        chunks.getLast().endOffset(),
        Extent.sizeOf(chunks),
        chunks.getFirst().firstTimestampMs(),
        Extent.maxTimestampOf(chunks),
        0,
        0,
        0);
  }

  private ObjectId put(Content content, Manifest manifest, boolean hasManifest) throws IOException {
    List<Extent> own =
        manifest.entries().stream().filter(each -> each.object().equals(ObjectId.SELF)).toList();
    long end = manifest.entries().isEmpty() ? 0 : manifest.entries().getLast().endOffset();
    long base = own.isEmpty() ? end : own.getFirst().baseOffset();
    long namespace = state.home().namespace();
    ObjectId draft =
        new ObjectId(namespace, state.generation(), series, leaderEpoch, base, end, 0, 0, 0, 0);
    long indexPosition = content.sizeBytes();
    if (!own.isEmpty()) {
      content.add(Bucket.section(draft, manifest.with(own, CompactionState.NONE)::write));
    }
    long manifestPosition = content.sizeBytes();
    if (hasManifest) {
      content.add(Bucket.section(draft, manifest::write));
    }
    ObjectId id =
        new ObjectId(
            namespace,
            state.generation(),
            series,
            leaderEpoch,
            base,
            end,
            indexPosition,
            manifestPosition,
            content.sizeBytes(),
            content.shortDigest());
    bucket.put(id, content, hasManifest ? manifest : null);
    return id;
  }
}
