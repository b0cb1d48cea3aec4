package io.milena.http;

import akka.util.ByteString;

/**
 * Accounts for the memory of a streamed body whose objects are processed as they arrive: the
 * incomplete object, and the complete ones until they are processed. Use it within a single stream.
 */
public final class StreamedBody {

  private final Bodies.Share share;
  private int lastPartBytes;
  private long incompleteBytes;

  StreamedBody(Bodies.Share share) {
    this.share = share;
  }

  /**
   * Accounts for the next chunk of the body.
   *
   * @return the same chunk
   * @throws HttpFailure if no memory is available
   */
  public ByteString received(ByteString part) {
    share.add(part.size());
    lastPartBytes = part.size();
    incompleteBytes += lastPartBytes;
    return part;
  }

  /**
   * Accounts for an object that the chunks so far have completed.
   *
   * @param sizeBytes the size of the object in the body
   * @param retainedBytes the memory that it holds until it is processed
   * @throws HttpFailure if no memory is available
   */
  public void completed(int sizeBytes, long retainedBytes) {
    // The object ended in the last chunk, so earlier bytes such as line breaks are released too.
    long left = Math.min(incompleteBytes - sizeBytes, lastPartBytes);
    share.add(left - incompleteBytes + retainedBytes);
    incompleteBytes = left;
  }

  /** Releases the memory of processed objects. */
  public void done(long retainedBytes) {
    share.add(-retainedBytes);
  }

  /** Releases all memory at the end of the stream. */
  public void end() {
    share.release();
  }
}
