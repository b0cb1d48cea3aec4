package io.milena.cli.records;

import io.milena.cli.CliException;
import io.milena.common.notation.Utf8;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.header.internals.RecordHeaders;
import org.jspecify.annotations.Nullable;

/**
 * Parses a line of text into a record: {@code [headers TAB] [key SEPARATOR] value}.
 *
 * @param keySeparator the text between key and value, or null if lines have no key
 * @param hasHeaders whether lines begin with {@code name=value,name=value} and a tab
 * @param nullMarker the text that represents a null key or value, or null if there is none
 * @param partition the partition for all records, or null to partition by key
 * @param key the key for lines without their own key, or null for none
 */
record LineReader(
    String topic,
    @Nullable String keySeparator,
    boolean hasHeaders,
    @Nullable String nullMarker,
    @Nullable Integer partition,
    @Nullable String key) {

  /**
   * Parses one line, given without its terminator. Bytes are preserved even if they are not text.
   *
   * @throws CliException if a separator is missing
   */
  ProducerRecord<byte[], byte[]> read(byte[] line) {
    byte[] itsKey =
        key == null || key.equals(nullMarker) ? null : key.getBytes(StandardCharsets.UTF_8);
    if (!hasHeaders && keySeparator == null && nullMarker == null) {
      return new ProducerRecord<>(topic, partition, itsKey, line);
    }
    RecordHeaders headers = new RecordHeaders();
    String rest = new String(line, StandardCharsets.ISO_8859_1); // one character per byte
    if (hasHeaders) {
      int tab = rest.indexOf('\t');
      if (tab < 0) {
        throw CliException.usage("no tab after the headers (name=value,name=value<TAB>...)");
      }
      addHeaders(headers, rest.substring(0, tab));
      rest = rest.substring(tab + 1);
    }
    if (keySeparator != null) {
      String separator = asBytes(keySeparator);
      int at = rest.indexOf(separator);
      if (at < 0) {
        throw CliException.usage("no key separator '" + keySeparator + "' in it");
      }
      itsKey = bytes(rest.substring(0, at));
      rest = rest.substring(at + separator.length());
    }
    return new ProducerRecord<>(topic, partition, null, itsKey, bytes(rest), headers);
  }

  private static void addHeaders(RecordHeaders headers, String text) {
    if (text.isEmpty()) {
      return;
    }
    for (String header : text.split(",", -1)) {
      int equals = header.indexOf('=');
      if (equals <= 0) {
        throw CliException.usage("header '" + text(header) + "' is not name=value");
      }
      headers.add(
          text(header.substring(0, equals)),
          header.substring(equals + 1).getBytes(StandardCharsets.ISO_8859_1));
    }
  }

  /** Returns the bytes of part of a line, or null if it equals the null marker. */
  private byte @Nullable [] bytes(String part) {
    return nullMarker != null && part.equals(asBytes(nullMarker))
        ? null
        : part.getBytes(StandardCharsets.ISO_8859_1);
  }

  /**
   * Returns the UTF-8 bytes of the text as a string with one character per byte, as lines are held.
   */
  private static String asBytes(String text) {
    return new String(text.getBytes(StandardCharsets.UTF_8), StandardCharsets.ISO_8859_1);
  }

  private static String text(String bytes) {
    String text = Utf8.decode(ByteBuffer.wrap(bytes.getBytes(StandardCharsets.ISO_8859_1)));
    if (text == null) {
      throw CliException.usage("header names must be valid UTF-8");
    }
    return text;
  }
}
