package io.milena.connect.copy;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;

import java.io.BufferedInputStream;
import java.io.BufferedOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Iterator;
import java.util.List;
import java.util.PriorityQueue;
import java.util.stream.Stream;
import org.apache.kafka.common.utils.Utils;
import org.jspecify.annotations.Nullable;

/**
 * Sorts more entries than fit in memory. Entries with equal keys keep the order in which they were
 * added. Entries beyond the memory limit go to a temporary file, which even a crash removes.
 *
 * <p>All methods throw {@link UncheckedIOException} if that file cannot be written or read.
 */
public final class SortedEntries implements Iterable<SortedEntries.Entry>, AutoCloseable {

  private static final int BYTES_MAX = 16 << 20;
  private static final int ENTRY_BYTES = 96;

  /** A key and the data that belongs to it. */
  public record Entry(String key, String value) {}

  private record Run(long start, int count) {}

  private record Head(Entry entry, int run, Iterator<Entry> rest) {}

  private final int bytesMax;
  private final List<Entry> recent = new ArrayList<>();
  private final List<Run> runs = new ArrayList<>();
  private long recentBytes;
  private @Nullable FileChannel file;

  public SortedEntries() {
    this(BYTES_MAX);
  }

  SortedEntries(int bytesMax) {
    this.bytesMax = bytesMax;
  }

  /** Adds an entry. This invalidates the existing iterators. */
  public void add(String key, String value) {
    recent.add(new Entry(key, value));
    recentBytes += ENTRY_BYTES + 2L * (key.length() + value.length());
    if (recentBytes > bytesMax) {
      try {
        spill();
      } catch (IOException failure) {
        throw new UncheckedIOException("cannot write to the worker's temporary directory", failure);
      }
    }
  }

  private void spill() throws IOException {
    if (file == null) {
      file =
          FileChannel.open(
              Files.createTempFile("milena-keys-", ""),
              StandardOpenOption.READ,
              StandardOpenOption.WRITE,
              StandardOpenOption.DELETE_ON_CLOSE);
    }
    recent.sort(Comparator.comparing(Entry::key));
    runs.add(new Run(file.position(), recent.size()));
    DataOutputStream out =
        new DataOutputStream(new BufferedOutputStream(Channels.newOutputStream(file)));
    for (Entry entry : recent) {
      for (String text : List.of(entry.key, entry.value)) {
        byte[] bytes = text.getBytes(UTF_8);
        out.writeInt(bytes.length);
        out.write(bytes);
      }
    }
    out.flush();
    recent.clear();
    recentBytes = 0;
  }

  /** Returns the entries in the order of their keys. */
  @Override
  public Iterator<Entry> iterator() {
    recent.sort(Comparator.comparing(Entry::key));
    PriorityQueue<Head> heads =
        new PriorityQueue<>(
            Comparator.comparing((Head head) -> head.entry.key).thenComparingInt(Head::run));
    for (int run = 0; run <= runs.size(); run++) {
      advance(heads, run, run < runs.size() ? read(runs.get(run)) : recent.iterator());
    }
    return new Iterator<>() {
      @Override
      public boolean hasNext() {
        return !heads.isEmpty();
      }

      @Override
      public Entry next() {
        Head head = heads.remove();
        advance(heads, head.run, head.rest);
        return head.entry;
      }
    };
  }

  private static void advance(PriorityQueue<Head> heads, int run, Iterator<Entry> entries) {
    if (entries.hasNext()) {
      heads.add(new Head(entries.next(), run, entries));
    }
  }

  private Iterator<Entry> read(Run run) {
    InputStream bytes =
        new InputStream() {
          private long position = run.start;

          @Override
          public int read() throws IOException {
            byte[] one = new byte[1];
            return read(one, 0, 1) < 0 ? -1 : Byte.toUnsignedInt(one[0]);
          }

          @Override
          public int read(byte[] into, int offset, int length) throws IOException {
            int count = requireNonNull(file).read(ByteBuffer.wrap(into, offset, length), position);
            position += Math.max(0, count);
            return count;
          }
        };
    DataInputStream in =
        new DataInputStream(
            new BufferedInputStream(bytes, Math.clamp(bytesMax / runs.size(), 256, 1 << 16)));
    return Stream.generate(() -> new Entry(text(in), text(in))).limit(run.count).iterator();
  }

  private static String text(DataInputStream in) {
    try {
      return new String(in.readNBytes(in.readInt()), UTF_8);
    } catch (IOException failure) {
      throw new UncheckedIOException(failure);
    }
  }

  @Override
  public void close() {
    Utils.closeQuietly(file, "a temporary file");
  }
}
