package io.milena.http.stream;

import akka.util.ByteString;
import io.milena.common.notation.CsvExport;
import io.milena.common.notation.FieldExport;
import io.milena.common.notation.Spreadsheet;
import io.milena.http.Exchange;
import io.milena.http.HttpFailure;
import io.milena.http.view.Columns;
import io.milena.http.view.DecodedRecord;
import java.util.List;
import java.util.function.Supplier;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.utils.Utils;
import org.jspecify.annotations.Nullable;

/** Writes records as the rows of a CSV response. */
final class CsvEncoder implements Encoder<ByteString> {

  static final String MEDIA_TYPE = "text/csv; charset=UTF-8";

  private final CsvExport export;

  private CsvEncoder(CsvExport export) {
    this.export = export;
  }

  /**
   * Reads the parameters {@code columns} and {@code stored}.
   *
   * @throws HttpFailure with status 400 if they are invalid
   */
  static Supplier<Encoder<ByteString>> of(Exchange exchange) {
    String paths = exchange.query("columns").orElse("");
    boolean hasStored = exchange.queryFlag("stored", false);
    if (paths.isEmpty()) {
      return () -> new CsvEncoder(CsvExport.ofRecords(true, hasStored));
    }
    if (hasStored) {
      throw HttpFailure.badRequest("stored=true exports whole records: omit columns");
    }
    Columns columns = Columns.parse(paths.equals("*") ? "" : paths);
    return () -> new CsvEncoder(new FieldExport(columns.fields(), true, _ -> {}));
  }

  @Override
  public void begin(Supplier<String> position) {}

  @Override
  public void add(
      TopicPartition partition,
      DecodedRecord record,
      Supplier<String> position,
      @Nullable String transaction) {
    export.add(record.csv(partition, transaction));
  }

  @Override
  public int sizeBytes() {
    return export.size();
  }

  @Override
  public ByteString take() {
    return ByteString.fromArrayUnsafe(Utils.utf8(export.take()));
  }

  /** CSV has no keep-alive, because clients would read an empty line as an empty row. */
  @Override
  public @Nullable ByteString keepAlive() {
    return null;
  }

  @Override
  public ByteString end(HttpFailure failure) {
    return ByteString.fromString(
        Spreadsheet.RECORDS.row(List.of("incomplete export: " + failure.getMessage())));
  }
}
