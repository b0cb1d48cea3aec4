package io.milena.connect.copy.source;

import java.util.Map;
import org.apache.kafka.common.header.Headers;
import org.apache.kafka.common.header.internals.RecordHeaders;
import org.apache.kafka.common.internals.Plugin;
import org.apache.kafka.common.utils.Utils;
import org.apache.kafka.connect.data.Schema;
import org.apache.kafka.connect.data.SchemaAndValue;
import org.apache.kafka.connect.source.SourceRecord;
import org.apache.kafka.connect.storage.Converter;
import org.jspecify.annotations.Nullable;

/** A key or value that bypasses a source's transforms and converters. */
final class Verbatim {

  /** The source partition of records that have no position in the database. */
  static final Map<String, String> NO_PARTITION = Map.of("milena", "copy");

  /**
   * Like {@link #NO_PARTITION}, for a row that is written only if it replaces its earlier record.
   * The records of an outbox or of a table without a key would be duplicated.
   */
  static final Map<String, String> REPLACEMENTS = Map.of("milena", "replacement");

  private static final Verbatim NULL = new Verbatim(null);

  private final byte @Nullable [] bytes;

  private Verbatim(byte @Nullable [] bytes) {
    this.bytes = bytes;
  }

  static SourceRecord tombstone(String topic, int partition, byte[] key) {
    return new SourceRecord(
        NO_PARTITION, null, topic, partition, null, new Verbatim(key), null, NULL);
  }

  /** Returns a record whose only purpose is to store an offset, which Connect needs one for. */
  static SourceRecord carrying(
      Map<String, ?> partition, @Nullable Map<String, ?> offset, String topic) {
    return new SourceRecord(
        partition, offset, topic, 0, null, new Verbatim(new byte[0]), null, NULL);
  }

  /** A converter that passes these objects through. */
  record Passing(Plugin<Converter> others) implements Converter {

    @Override
    public void configure(Map<String, ?> settings, boolean isKey) {}

    @Override
    public byte @Nullable [] fromConnectData(
        String topic, @Nullable Schema schema, @Nullable Object value) {
      return fromConnectData(topic, new RecordHeaders(), schema, value);
    }

    @Override
    public byte @Nullable [] fromConnectData(
        String topic, Headers headers, @Nullable Schema schema, @Nullable Object value) {
      // JsonConverter would write the schema of a null value, which compaction never removes.
      if (value == null || value instanceof Verbatim) {
        return value instanceof Verbatim verbatim ? verbatim.bytes : null;
      }
      Thread thread = Thread.currentThread();
      ClassLoader before = thread.getContextClassLoader();
      thread.setContextClassLoader(others.get().getClass().getClassLoader());
      try {
        return others.get().fromConnectData(topic, headers, schema, value);
      } finally {
        thread.setContextClassLoader(before);
      }
    }

    @Override
    public SchemaAndValue toConnectData(String topic, byte[] value) {
      return others.get().toConnectData(topic, value);
    }

    @Override
    public void close() {
      Utils.closeQuietly(others, "a converter");
    }
  }
}
