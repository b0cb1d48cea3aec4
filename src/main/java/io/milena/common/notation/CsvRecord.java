package io.milena.common.notation;

import com.fasterxml.jackson.core.JsonGenerator;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.time.DateTimeException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import java.util.zip.CRC32;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.header.Header;
import org.apache.kafka.common.header.internals.RecordHeader;
import org.apache.kafka.common.utils.Utils;
import org.jspecify.annotations.Nullable;

/**
 * A record as it is exported to CSV, and read from such an export.
 *
 * <p>The optional column {@code stored} makes an export lossless. It is a {@link JsonRecord} with
 * the parts whose bytes do not follow from their cells, and with a checksum of the cells, so that
 * an edit of them is never silently ignored.
 *
 * @param timestampMs negative if the record has none
 * @param transaction {@code aborted} or {@code pending}, or null for a visible record
 */
public record CsvRecord(
    TopicPartition partition,
    long offset,
    long timestampMs,
    Cell key,
    Cell value,
    List<Header> headers,
    @Nullable String transaction) {

  /** The columns that every export of whole records begins with. */
  public static final List<String> COLUMNS =
      List.of(
          "topic",
          "partition",
          "offset",
          "timestamp",
          "key",
          "value",
          "headers",
          "key_format",
          "value_format");

  static final String TRANSACTION = "transaction";
  static final String STORED = "stored";
  private static final String CHECKSUM = "checksum";
  private static final String NULL = "null";

  /**
   * A key or value as text.
   *
   * @param format the name of the format that produced the text
   * @param stored the bytes in the log
   */
  public record Cell(String text, String format, @Nullable ByteBuffer stored) {

    /** Returns the cell of a key or value that has not been decoded. */
    public static Cell of(@Nullable ByteBuffer stored) {
      if (stored == null) {
        return new Cell("", NULL, null);
      }
      String text = Utf8.decode(stored);
      return text == null
          ? new Cell(DataFormat.BASE64.deserialize(stored), DataFormat.BASE64.toString(), stored)
          : new Cell(text, DataFormat.STRING.toString(), stored);
    }

    /** Returns a copy that does not refer to the stored bytes. */
    Cell textOnly() {
      return new Cell(text, format, stored == null ? null : ByteBuffer.allocate(0));
    }

    boolean isNull() {
      return stored == null;
    }

    private boolean isReversible() {
      return stored == null
          || (!DataFormat.named(format).usesSchemas()
              && text.indexOf('\0') < 0 // Spreadsheets drop it.
              && stored.equals(bytes(text, format)));
    }
  }

  /** Returns the cells of {@link #COLUMNS}, in a list that the caller may extend. */
  List<@Nullable String> cells() {
    List<@Nullable String> cells =
        new ArrayList<>(
            Arrays.asList(
                partition.topic(),
                Integer.toString(partition.partition()),
                Long.toString(offset),
                time(),
                key.text(),
                value.text(),
                headerLines(),
                key.format(),
                value.format()));
    cells.replaceAll(cell -> "".equals(cell) ? null : cell);
    return cells;
  }

  /** Returns the timestamp in UTC. */
  @Nullable String time() {
    return timestampMs < 0 ? null : Instant.ofEpochMilli(timestampMs).toString();
  }

  private String headerLines() {
    return headers.stream().map(CsvRecord::line).collect(Collectors.joining("\n"));
  }

  private static String line(Header header) {
    ByteBuffer bytes = Utils.wrapNullable(header.value());
    if (bytes == null) {
      return header.key();
    }
    DataFormat number = DataFormat.guess(bytes);
    String text = number == null ? Utf8.decode(bytes) : number.deserialize(bytes);
    return header.key() + "=" + (text == null ? "0x" + DataFormat.HEX.deserialize(bytes) : text);
  }

  /** Returns the cell of the column {@code stored}, or null if the other cells are exact. */
  @Nullable String stored() {
    String lines = headerLines();
    boolean hasKey = !key.isReversible();
    boolean hasValue = !value.isReversible();
    boolean hasHeaders = !headers(lines).equals(headers);
    if (!hasKey && !hasValue && !hasHeaders) {
      return null;
    }
    ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    try (JsonGenerator json = StrictJson.generator(bytes)) {
      json.writeStartObject();
      if (hasKey) {
        JsonRecord.writeData(json, "key", key.stored());
      }
      if (hasValue) {
        JsonRecord.writeData(json, "value", value.stored());
      }
      if (hasHeaders) {
        JsonRecord.writeHeaders(json, headers.toArray(Header[]::new));
      }
      json.writeStringField(
          CHECKSUM,
          checksum(
              hasKey ? key.text() : "", hasValue ? value.text() : "", hasHeaders ? lines : ""));
      json.writeEndObject();
    } catch (IOException impossible) {
      throw new UncheckedIOException(impossible);
    }
    return bytes.toString(StandardCharsets.UTF_8);
  }

  private static String checksum(String... cells) {
    CRC32 crc = new CRC32();
    crc.update(Utils.utf8(String.join(",", cells)));
    return HexFormat.of().toHexDigits((int) crc.getValue());
  }

  /**
   * Reads a row of an export.
   *
   * @param row returns the cell under a heading, or an empty string
   * @param keepsKeyText whether the caller encodes the key's text, and does not want its bytes
   * @throws InputException if the row does not determine a record that may be produced
   */
  public static NewRecord read(
      UnaryOperator<String> row, boolean keepsKeyText, boolean keepsValueText) {
    UnaryOperator<String> cells = name -> Spreadsheet.RECORDS.unguard(row.apply(name));
    requireCommitted(cells.apply(TRANSACTION));
    Map<String, String> parts = new HashMap<>();
    NewRecord stored =
        JsonRecord.read(
            Utils.utf8(cells.apply(STORED).isEmpty() ? "{}" : cells.apply(STORED)),
            "the cell 'stored'",
            (name, json) -> {
              parts.put(name.replace("Base64", ""), name.equals(CHECKSUM) ? json.getText() : "");
              return name.equals(CHECKSUM);
            });
    boolean usesKey = parts.containsKey("key") && !keepsKeyText;
    boolean usesValue = parts.containsKey("value") && !keepsValueText;
    UnaryOperator<String> covered = part -> parts.containsKey(part) ? cells.apply(part) : "";
    if ((usesKey || usesValue || parts.containsKey("headers"))
        && !checksum(covered.apply("key"), covered.apply("value"), covered.apply("headers"))
            .equals(parts.get(CHECKSUM))) {
      throw new InputException(
          "the row was edited, but its cell 'stored' has the original bytes: clear that cell to"
              + " send the edited text");
    }
    String partition = cells.apply("partition");
    if (!partition.matches("\\d{0,9}")) {
      throw new InputException(
          "the partition %s is not a number".formatted(Excerpts.quote(partition)));
    }
    return new NewRecord(
        partition.isEmpty() ? null : Integer.valueOf(partition),
        timestampMs(cells.apply("timestamp")),
        usesKey ? stored.key() : part(cells, "key", keepsKeyText),
        usesValue ? stored.value() : part(cells, "value", keepsValueText),
        parts.containsKey("headers") ? stored.headers() : headers(cells.apply("headers")));
  }

  /** Rejects a row whose transaction cell marks it as aborted or pending. */
  public static void requireCommitted(String transaction) {
    if (!transaction.isEmpty()) {
      throw StreamLine.uncommitted(Excerpts.of(transaction));
    }
  }

  private static @Nullable Long timestampMs(String cell) {
    try {
      return cell.isEmpty() ? null : StrictJson.timestamp(Instant.parse(cell).toEpochMilli());
    } catch (DateTimeException | ArithmeticException _) {
      throw new InputException(
          "the timestamp %s is not a time such as 2026-01-31T12:00:00Z"
              .formatted(Excerpts.quote(cell)));
    }
  }

  private static @Nullable ByteBuffer part(
      UnaryOperator<String> cells, String name, boolean keepsText) {
    String text = cells.apply(name);
    String format = cells.apply(name + "_format");
    if (format.equals(NULL)) {
      if (!text.isEmpty()) {
        throw new InputException(
            "%s_format is null, but the row has a %s: change it to string".formatted(name, name));
      }
      return null;
    }
    return restored(name, text, format, keepsText);
  }

  /**
   * Returns the bytes of an exported cell.
   *
   * @param name {@code key} or {@code value}
   * @param format the name of the format that produced the text, or empty for plain text
   * @param keepsText whether the caller encodes the text, and does not want the stored bytes
   * @throws InputException if the text does not determine the bytes
   */
  public static ByteBuffer restored(String name, String text, String format, boolean keepsText) {
    if (keepsText || format.isEmpty()) {
      return ByteBuffer.wrap(Utils.utf8(text));
    }
    if (DataFormat.named(format).usesSchemas()) {
      throw new InputException(
          "the %s is decoded, so a copy would have other bytes. Export with 'consume --csv --stored', or encode it with %s"
              .formatted(name, name.equals("key") ? "--key-schema" : "--schema"));
    }
    return bytes(text, format);
  }

  private static ByteBuffer bytes(String text, String format) {
    return ByteBuffer.wrap(DataFormat.named(format).serialize(text));
  }

  private static List<Header> headers(String lines) {
    List<Header> headers = new ArrayList<>();
    for (String line : lines.isEmpty() ? new String[0] : lines.split("\n", -1)) {
      String[] parts = line.split("=", 2);
      headers.add(new RecordHeader(parts[0], parts.length == 1 ? null : Utils.utf8(parts[1])));
    }
    return headers;
  }
}
