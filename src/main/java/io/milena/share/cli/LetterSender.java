package io.milena.share.cli;

import io.milena.cli.Connection;
import io.milena.cli.Output;
import io.milena.share.Letter;
import io.milena.share.Redriver;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BiConsumer;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.common.record.internal.DefaultRecordBatch;

/**
 * Passes any number of dead letters to the {@link Redriver}, a few megabytes at a time.
 *
 * @param <T> the form in which a command has read a letter
 */
public final class LetterSender<T> implements AutoCloseable {

  /** The size of the letters that are held in memory at once. */
  private static final int CHUNK_BYTES = 16 * 1024 * 1024;

  /** The estimated size of a letter without its key, value and headers. */
  private static final int LETTER_BYTES = 1024;

  private final SourcePartitions partitions;
  private final Redriver.Options options;
  private final BiConsumer<T, Redriver.Outcome> listener;
  private final List<T> items = new ArrayList<>();
  private final List<Letter> letters = new ArrayList<>();
  private long chunkBytes;

  /**
   * Creates a sender.
   *
   * @param listener receives each outcome, in the order in which the letters were added
   */
  public LetterSender(
      Connection connection,
      Admin admin,
      Output output,
      Redriver.Options options,
      BiConsumer<T, Redriver.Outcome> listener) {
    this.partitions = new SourcePartitions(connection, admin, output);
    this.options = options;
    this.listener = listener;
  }

  /** Adds a letter, which is sent by this call or a later one. */
  public void add(T item, Letter letter) {
    items.add(item);
    letters.add(letter);
    chunkBytes += LETTER_BYTES + DefaultRecordBatch.sizeInBytes(List.of(letter.content()));
    if (chunkBytes >= CHUNK_BYTES) {
      flush();
    }
  }

  /** Sends the letters that are still waiting. */
  public void flush() {
    List<Redriver.Outcome> outcomes =
        Redriver.resend(letters, partitions, options, System.currentTimeMillis());
    for (int i = 0; i < outcomes.size(); i++) {
      listener.accept(items.get(i), outcomes.get(i));
    }
    items.clear();
    letters.clear();
    chunkBytes = 0;
    partitions.disconnect();
  }

  @Override
  public void close() {
    partitions.close();
  }
}
