package io.milena.cli.records;

import io.milena.cli.CliException;
import io.milena.notation.Utf8;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.header.internals.RecordHeaders;
import org.jspecify.annotations.Nullable;

/**
 * Makes a record of a line of text: {@code [headers TAB] [key SEPARATOR] value}.
 *
 * @param keySeparator what ends the key; null if lines have none
 * @param hasHeaders whether lines begin with {@code name=value,name=value} and a tab
 * @param nullMarker a key or value that is exactly this text is null; null if nothing is
 * @param partition where all records go; null leaves it to the key
 * @param key the key of lines that have none of their own; null for none
 */
record LineReader(
    String topic,
    @Nullable String keySeparator,
    boolean hasHeaders,
    @Nullable String nullMarker,
    @Nullable Integer partition,
    @Nullable String key) {

  /**
   * Reads one line, without its line end. Bytes are kept as they are, whether they are text or not.
   *
   * @throws CliException where a separator is missing
   */
  ProducerRecord<byte[], byte[]> read(byte[] line) {
    RecordHeaders headers = new RecordHeaders();
    String rest = new String(line, StandardCharsets.ISO_8859_1); // a character for each byte
    if (hasHeaders) {
      int tab = rest.indexOf('\t');
      if (tab < 0) {
        throw CliException.usage("no tab after the headers (name=value,name=value<TAB>...)");
      }
      addHeaders(headers, rest.substring(0, tab));
      rest = rest.substring(tab + 1);
    }
    byte[] itsKey =
        key == null || key.equals(nullMarker) ? null : key.getBytes(StandardCharsets.UTF_8);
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

  /** The bytes of a part of a line; null where it is the marker for that. */
  private byte @Nullable [] bytes(String part) {
    return nullMarker != null && part.equals(asBytes(nullMarker))
        ? null
        : part.getBytes(StandardCharsets.ISO_8859_1);
  }

  /** Text as it looks in a line, a character for each byte. */
  private static String asBytes(String text) {
    return new String(text.getBytes(StandardCharsets.UTF_8), StandardCharsets.ISO_8859_1);
  }

  private static String text(String bytes) {
    String text = Utf8.decode(ByteBuffer.wrap(bytes.getBytes(StandardCharsets.ISO_8859_1)));
    if (text == null) {
      throw CliException.usage("the name of a header is not UTF-8, which names have to be");
    }
    return text;
  }
}
