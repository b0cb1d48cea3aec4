package io.milena.metadata.journal;

/** Thrown when a journal or snapshot file is corrupt. The message identifies the location. */
public final class JournalCorruptedException extends RuntimeException {
  JournalCorruptedException(String message) {
    super(message);
  }
}
