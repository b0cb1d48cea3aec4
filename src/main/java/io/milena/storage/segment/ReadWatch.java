package io.milena.storage.segment;

/** Lets a node notice that a read of a log's files hangs. Any thread may use it. */
public interface ReadWatch {

  /** Marks the start of a read that waits only for the disk, and returns a token for its end. */
  default int beginRead() {
    return 0;
  }

  /** Marks the end of a read, even of one that has failed. */
  default void endRead(int token) {}
}
