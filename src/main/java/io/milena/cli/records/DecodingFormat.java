package io.milena.cli.records;

import io.milena.cli.schemas.Decoding;
import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.util.List;
import org.apache.kafka.clients.consumer.ConsumerRecord;

/** Decodes keys and values before another format writes them. */
record DecodingFormat(Decoding decoding, RecordFormat format) implements RecordFormat {

  /** Fewer records are decoded before other threads would have started. */
  static final int PARALLEL_RECORDS_MIN = 256;

  @Override
  public void write(ConsumerRecord<byte[], byte[]> record, OutputStream out) throws IOException {
    format.write(decoding.apply(record), out);
  }

  @Override
  public boolean isExpensive() {
    return decoding.hasFoundSchema();
  }

  @Override
  public void writeAll(List<ConsumerRecord<byte[], byte[]>> records, OutputStream out)
      throws IOException {
    if (records.size() < PARALLEL_RECORDS_MIN || !isExpensive()) {
      RecordFormat.super.writeAll(records, out);
      return;
    }
    try {
      ParallelMap.forEach(
          records.iterator(),
          record -> record.serializedKeySize() + record.serializedValueSize(),
          decoding,
          decoded -> {
            try {
              format.write(decoded, out);
            } catch (IOException failure) {
              throw new UncheckedIOException(failure);
            }
          });
    } catch (UncheckedIOException failure) {
      throw failure.getCause();
    }
  }
}
