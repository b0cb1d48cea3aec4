package io.milena.http.view;

import org.apache.kafka.common.record.internal.Record;

/** How one reader is shown records. */
public final class Decoding {

  /** As they are in the log. */
  public static final Decoding NONE = new Decoding();

  private Decoding() {}

  /** A record of a topic, to be filtered and written. */
  public ShownRecord show(String topic, Record record) {
    return new ShownRecord(record, bytes -> new ShownRecord.Data(bytes, null));
  }
}
