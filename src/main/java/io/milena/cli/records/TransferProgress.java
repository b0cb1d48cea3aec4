package io.milena.cli.records;

import io.milena.cli.Progress;
import java.io.FilterInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.atomic.LongAdder;
import org.apache.kafka.clients.consumer.ConsumerRecord;

/** Counts the records of a transfer, and shows them on a terminal once it has taken a second. */
final class TransferProgress implements AutoCloseable {

  private static final Duration INTERVAL = Duration.ofMillis(250);

  private final String verb;
  private final long totalBytes;
  private final LongAdder records = new LongAdder();
  private final LongAdder readBytes = new LongAdder();
  private final boolean isShown;
  private boolean isClosed;

  /**
   * Starts to count.
   *
   * @param totalBytes the size of the input, or 0 if it is unknown
   */
  TransferProgress(String verb, long totalBytes, boolean isShown) {
    this.verb = verb;
    this.totalBytes = totalBytes;
    this.isShown = isShown;
    if (isShown) {
      Thread.ofPlatform().daemon().name("progress").start(this::show);
    }
  }

  void add() {
    records.increment();
  }

  long records() {
    return records.sum();
  }

  InputStream counting(InputStream in) {
    return new FilterInputStream(in) {
      @Override
      public int read(byte[] buffer, int offset, int length) throws IOException {
        int count = in.read(buffer, offset, length);
        readBytes.add(Math.max(0, count));
        return count;
      }
    };
  }

  RecordFormat counting(RecordFormat format) {
    if (!isShown) {
      return format;
    }
    return new RecordFormat() {
      @Override
      public void write(ConsumerRecord<byte[], byte[]> record, OutputStream out)
          throws IOException {
        format.write(record, out);
        add();
      }

      @Override
      public void writeAll(List<ConsumerRecord<byte[], byte[]>> all, OutputStream out)
          throws IOException {
        format.writeAll(all, out);
        all.forEach(_ -> add());
      }

      @Override
      public void flush(OutputStream out) throws IOException {
        format.flush(out);
      }

      @Override
      public boolean isExpensive() {
        return format.isExpensive();
      }
    };
  }

  String text() {
    String count = String.format(Locale.ROOT, "%s %,d records", verb, records());
    return totalBytes == 0
        ? count
        : "%s, %d %% read".formatted(count, Math.min(100, 100 * readBytes.sum() / totalBytes));
  }

  private synchronized void show() {
    long startNanos = System.nanoTime();
    try {
      while (!isClosed) {
        Progress.show(text(), Progress.since(startNanos));
        wait(INTERVAL.toMillis());
      }
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
    }
  }

  @Override
  public synchronized void close() {
    isClosed = true;
    notifyAll();
    Progress.clear();
  }
}
