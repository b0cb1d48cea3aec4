package io.milena.common.notation;

import java.nio.ByteBuffer;
import java.time.Instant;
import java.util.Arrays;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.header.Header;
import org.apache.kafka.common.utils.Utils;
import org.jspecify.annotations.Nullable;

/**
 * A record as a row of CSV (RFC 4180), for spreadsheets. Anyone who can produce controls the cells,
 * so a cell that a spreadsheet would run as a formula gets a leading apostrophe. {@link JsonRecord}
 * is the lossless format.
 */
public final class CsvRecord {

  /** The first row. */
  public static final String HEADER =
      "topic,partition,offset,timestamp,key,value,headers,key_format,value_format\r\n";

  /** The first row of a reader that knows which records are aborted or pending. */
  public static final String HEADER_WITH_TRANSACTION = HEADER.strip() + ",transaction\r\n";

  private static final Pattern FORMULA =
      Pattern.compile("(?!-(\\d+(\\.\\d+)?([eE][-+]?\\d+)?|Infinity)\\z)[=+\\-@\t\r]");
  private static final Pattern NEEDS_QUOTES = Pattern.compile("[\",;\t\r\n]");

  /** A key or value as text, and the name of the format that produced the text. */
  public record Cell(String text, String format) {

    /**
     * Returns the cell for a key or value.
     *
     * @param decodedBy the format that has already turned it into text; null if none has
     */
    public static Cell of(@Nullable ByteBuffer bytes, @Nullable DataFormat decodedBy) {
      if (bytes == null) {
        return new Cell("", "null");
      }
      String text = Utf8.decode(bytes);
      return text == null
          ? new Cell(DataFormat.BASE64.deserialize(bytes), DataFormat.BASE64.toString())
          : new Cell(text, (decodedBy == null ? DataFormat.STRING : decodedBy).toString());
    }
  }

  private CsvRecord() {}

  /** Returns the row of a record, with its line end. The timestamp is in UTC. */
  public static String row(
      TopicPartition partition,
      long offset,
      long timestampMs,
      Cell key,
      Cell value,
      Header[] headers,
      String... extraCells) {
    Stream<String> cells =
        Stream.of(
            partition.topic(),
            Integer.toString(partition.partition()),
            Long.toString(offset),
            timestampMs < 0 ? "" : Instant.ofEpochMilli(timestampMs).toString(),
            key.text(),
            value.text(),
            Arrays.stream(headers).map(CsvRecord::header).collect(Collectors.joining("\n")),
            key.format(),
            value.format());
    return row(Stream.concat(cells, Stream.of(extraCells)).toArray(String[]::new));
  }

  /** Returns a row of these cells, with its line end. */
  public static String row(String... cells) {
    return Stream.of(cells).map(CsvRecord::escape).collect(Collectors.joining(",", "", "\r\n"));
  }

  private static String header(Header header) {
    ByteBuffer bytes = Utils.wrapNullable(header.value());
    if (bytes == null) {
      return header.key();
    }
    DataFormat number = DataFormat.guess(bytes);
    String text = number == null ? Utf8.decode(bytes) : number.deserialize(bytes);
    return header.key() + "=" + (text == null ? "0x" + DataFormat.HEX.deserialize(bytes) : text);
  }

  private static String escape(String cell) {
    String inert = FORMULA.matcher(cell).lookingAt() ? "'" + cell : cell;
    return NEEDS_QUOTES.matcher(inert).find() ? '"' + inert.replace("\"", "\"\"") + '"' : inert;
  }
}
