package io.milena.sql.model;

import java.io.Serializable;

/**
 * The windowing of a stream or table whose record keys end with a window, in the encoding of Kafka
 * Streams.
 *
 * @param sizeMs the length of each window, or 0 for sessions, whose keys include their end
 */
public record Window(Type type, long sizeMs) implements Serializable {

  /** The kinds of windows. */
  public enum Type {
    TUMBLING,
    HOPPING,
    SESSION
  }
}
