package io.milena.cli.records;

import io.milena.common.notation.InputException;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.util.HexFormat;
import java.util.Map;
import java.util.function.Supplier;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.jspecify.annotations.Nullable;

/** Reads a record from each line. */
final class LineInput implements RecordInput {

  /** Advice by the first bytes of a file, in hexadecimal. */
  private static final Map<String, String> NOT_LINES =
      Map.of(
          "1f8b08", "it is compressed with gzip: pipe it through zcat",
          "28b52ffd", "it is compressed with Zstandard: pipe it through zstdcat",
          "504b0304", "it is a ZIP archive or a workbook: unpack it, or save the sheet as CSV");

  private final InputLines lines;
  private final LineReader reader;
  private final boolean skipsBlank;
  private final boolean takesAnyBytes;
  private byte[] current = new byte[0];
  private long line;

  /**
   * @param skipsBlank whether a blank line is no record
   * @param takesAnyBytes whether to read even a compressed file as lines
   */
  LineInput(InputStream in, LineReader reader, boolean skipsBlank, boolean takesAnyBytes) {
    this.lines = new InputLines(in);
    this.reader = reader;
    this.skipsBlank = skipsBlank;
    this.takesAnyBytes = takesAnyBytes;
  }

  @Override
  public boolean advance() throws IOException {
    line++;
    byte[] next = lines.next();
    if (next == null) {
      return false;
    }
    current = next;
    if (line == 1 && !takesAnyBytes) {
      String start = HexFormat.of().formatHex(next, 0, Math.min(next.length, 4));
      NOT_LINES.forEach((magic, advice) -> {
        if (start.startsWith(magic)) {
          throw new InputException(advice + ". --input file sends a whole file as one record");
        }
      });
    }
    return true;
  }

  @Override
  public long line() {
    return line;
  }

  @Override
  public Supplier<String> text() {
    byte[] bytes = current;
    return () -> new String(bytes, StandardCharsets.UTF_8);
  }

  @Override
  public @Nullable ProducerRecord<byte[], byte[]> record() {
    return skipsBlank && isBlank() ? null : reader.read(current);
  }

  private boolean isBlank() {
    for (byte each : current) {
      if (each != ' ' && each != '\t') {
        return false;
      }
    }
    return true;
  }
}
