package io.milena.cli.records;

import io.milena.common.notation.InputException;
import java.io.IOException;
import java.io.InputStream;
import java.util.function.Supplier;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.jspecify.annotations.Nullable;

/** Reads a whole file as one value, byte for byte. */
final class FileInput implements RecordInput {

  private final InputStream in;
  private final Destination destination;
  private final byte @Nullable [] key;
  private byte @Nullable [] content;

  FileInput(InputStream in, Destination destination, byte @Nullable [] key) {
    this.in = in;
    this.destination = destination;
    this.key = key;
  }

  @Override
  public boolean advance() throws IOException {
    if (content != null) {
      return false;
    }
    content = in.readNBytes(InputLines.LINE_MAX_BYTES + 1);
    if (content.length > InputLines.LINE_MAX_BYTES) {
      throw new InputException(InputLines.TOO_LONG);
    }
    return true;
  }

  @Override
  public long line() {
    return 1;
  }

  @Override
  public Supplier<String> text() {
    return () -> "";
  }

  @Override
  public ProducerRecord<byte[], byte[]> record() {
    return destination.of(key, content);
  }
}
