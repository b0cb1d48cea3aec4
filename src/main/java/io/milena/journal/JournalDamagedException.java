package io.milena.journal;

/** Thrown when a journal or snapshot file is corrupt. The message identifies the location. */
public final class JournalDamagedException extends RuntimeException {
  JournalDamagedException(String message) {
    super(message);
  }
}
