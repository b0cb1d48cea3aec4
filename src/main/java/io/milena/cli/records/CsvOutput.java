package io.milena.cli.records;

import io.milena.cli.CliException;
import io.milena.cli.schemas.Decoding;
import io.milena.common.notation.CsvExport;
import io.milena.common.notation.Excerpts;
import io.milena.common.notation.FieldExport;
import io.milena.common.notation.FieldFilterParser;
import java.io.IOException;
import java.io.OutputStream;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.utils.Utils;
import picocli.CommandLine.Option;

/** The options with which {@code consume} prints CSV. */
final class CsvOutput {

  private static final int PIECE_CHARACTERS = 1024 * 1024;

  @Option(
      names = "--csv",
      description =
          "Print CSV with a header row, and the whole value in one column. Timestamps are in UTC.")
  private boolean hasRecords;

  @Option(
      names = "--stored",
      description =
          "With --csv, add the column with which 'produce --input csv' restores the exact bytes,"
              + " and a byte order mark.")
  private boolean hasStored;

  @Option(
      names = "--csv-fields",
      description = "Print CSV for a spreadsheet, with one column for each field of the values.")
  private boolean hasFields;

  @Option(
      names = "--columns",
      paramLabel = "FIELD",
      split = ",",
      description = "Like --csv-fields, with only these fields, such as id,customer.city.")
  private List<String> columns = List.of();

  private Supplier<List<String>> missingFields = List::of;

  /**
   * Returns whether the output is CSV.
   *
   * @throws CliException if the options contradict each other
   */
  boolean isChosen() {
    if (hasStored && (!hasRecords || isByField())) {
      throw CliException.usage(
          "--stored requires --csv, and cannot be combined with --csv-fields or --columns");
    }
    return hasRecords || isByField();
  }

  private boolean isByField() {
    return hasFields || !columns.isEmpty();
  }

  RecordFormat format(Decoding decoding, Consumer<String> warnings) {
    AtomicBoolean isWarned = new AtomicBoolean();
    CsvExport export =
        isByField()
            ? new FieldExport(
                columns.stream().map(FieldFilterParser::column).toList(),
                false,
                late -> {
                  if (!isWarned.getAndSet(true)) {
                    warnings.accept(
                        "the field %s has no column of its own, and is in the column %s: --columns chooses the columns"
                            .formatted(Excerpts.quote(late), FieldExport.OTHER));
                  }
                })
            : CsvExport.ofRecords(false, hasStored);
    if (export instanceof FieldExport fields) {
      missingFields = fields::missingFields;
    }
    return new RecordFormat() {
      @Override
      public void write(ConsumerRecord<byte[], byte[]> record, OutputStream out)
          throws IOException {
        export.add(decoding.csv(record));
        if (export.size() > PIECE_CHARACTERS) {
          flush(out);
        }
      }

      @Override
      public void flush(OutputStream out) throws IOException {
        out.write(Utils.utf8(export.take()));
        out.flush();
      }
    };
  }

  /** Reports the chosen columns that have stayed empty, because their names may be mistyped. */
  void warnAboutMissingFields(Consumer<String> warnings) {
    for (String path : missingFields.get()) {
      warnings.accept(
          "no record has the field %s, so its column is empty: --csv-fields shows all fields"
              .formatted(Excerpts.quote(path)));
    }
  }
}
