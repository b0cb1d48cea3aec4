package io.milena.http.stream;

import akka.util.ByteString;
import io.milena.common.notation.CsvRecord;
import io.milena.http.HttpFailure;
import io.milena.http.view.DecodedRecord;
import java.util.function.Supplier;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.utils.Utils;
import org.jspecify.annotations.Nullable;

/** Writes records as the rows of a CSV response. */
final class CsvEncoder implements Encoder<ByteString> {

  static final String MEDIA_TYPE = "text/csv; charset=UTF-8";

  private final ChunkBuffer bytes = new ChunkBuffer();

  @Override
  public void begin(Supplier<String> position) {
    bytes.writeBytes(Utils.utf8(CsvRecord.HEADER_WITH_TRANSACTION));
  }

  @Override
  public void add(
      TopicPartition partition,
      DecodedRecord record,
      Supplier<String> position,
      @Nullable String transaction) {
    bytes.writeBytes(Utils.utf8(record.csvRow(partition, transaction)));
  }

  @Override
  public int sizeBytes() {
    return bytes.size();
  }

  @Override
  public ByteString take() {
    return bytes.take();
  }

  /** CSV has no keep-alive, because clients would read an empty line as an empty row. */
  @Override
  public @Nullable ByteString keepAlive() {
    return null;
  }

  @Override
  public ByteString end(HttpFailure failure) {
    return ByteString.fromString(CsvRecord.row("incomplete export: " + failure.getMessage()));
  }
}
