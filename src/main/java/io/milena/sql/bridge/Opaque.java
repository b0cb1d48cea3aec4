package io.milena.sql.bridge;

import java.io.IOException;
import java.io.ObjectOutputStream;
import java.io.Serializable;

/** Stops Flink's closure cleaner, which fails on the private fields of the JDK's classes. */
final class Opaque<T extends Serializable> implements Serializable {
  final T value;

  Opaque(T value) {
    this.value = value;
  }

  private void writeObject(ObjectOutputStream out) throws IOException {
    out.defaultWriteObject();
  }
}
