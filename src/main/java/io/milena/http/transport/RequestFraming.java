package io.milena.http.transport;

import akka.util.ByteString;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * Follows the HTTP/1.1 requests in the bytes of one connection (RFC 9112), and releases only bytes
 * whose size and framing it has checked. A head is released when it is complete, and never together
 * with a part of another request, so Akka HTTP parses one request at a time and holds no incomplete
 * head. Large chunks are split, because it also holds each chunk until that is complete. This class
 * does no I/O and is not thread-safe.
 */
final class RequestFraming {

  /** The maximum size of a request line with its headers, and of a trailer. */
  static final int HEAD_BYTES_MAX = 32 * 1024;

  /** The maximum size of a chunk's size line, including its extensions. */
  static final int CHUNK_LINE_BYTES_MAX = 256;

  /** A piece ends at about this size, because Akka HTTP creates objects for all of its chunks. */
  private static final int PIECE_BYTES = 16 * 1024;

  /** Akka HTTP caches this many header names for each connection, whatever its settings are. */
  private static final int CACHED_NAMES_MAX = 255;

  /** The heap of one such name of the maximum length, rounded up. */
  private static final int HEAP_PER_CACHED_NAME = 384;

  private static final int TLS_HANDSHAKE_RECORD = 0x16;
  private static final byte[] NOTHING = {};
  private static final ByteString CRLF = ByteString.fromString("\r\n");

  private enum State {
    HEAD,
    BODY,
    CHUNK_SIZE,
    CHUNK_DATA,
    /** Within a chunk whose data is released as several chunks, without its own size line. */
    LARGE_CHUNK_DATA,
    CHUNK_END,
    TRAILER,
    UPGRADED
  }

  private State state = State.HEAD;

  /** The current request's head, or null until its request line is complete. */
  private @Nullable RequestHead head;

  /** The bytes that remain of the current body or chunk. */
  private long remaining;

  /** Whether an earlier request closes the connection. */
  private boolean isClosing;

  private @Nullable FramingException failure;

  /** The buffer, with the indexes {@code released <= checked <= lineStart <= scanned <= end}. */
  private byte[] buffer = NOTHING;

  private int released;
  private int checked;
  private int lineStart;
  private int scanned;
  private int end;

  private int largestRequestHeapBytes;
  private int cachedNames;

  /** Adds received bytes, and takes ownership of the array. */
  void add(byte[] bytes) {
    if (end == released) {
      buffer = bytes;
      end = bytes.length;
      return;
    }
    if (end + bytes.length > buffer.length) {
      // Doubling keeps the cost linear if a head arrives byte by byte.
      int held = unreleasedBytes();
      moveTo(Math.max(held + bytes.length, Math.min(2 * held, HEAD_BYTES_MAX)));
    }
    System.arraycopy(bytes, 0, buffer, end, bytes.length);
    end += bytes.length;
  }

  /**
   * Returns the next checked bytes, which are empty if more input is needed.
   *
   * @throws FramingException if the next bytes are invalid; every later call throws it too
   */
  ByteString next() throws FramingException {
    if (failure == null) {
      try {
        scan();
      } catch (FramingException invalid) {
        failure = invalid;
      }
    }
    if (failure != null && checked == released) {
      throw failure;
    }
    ByteString piece =
        state == State.LARGE_CHUNK_DATA && checked == released
            ? splitChunk()
            : ByteString.fromArrayUnsafe(buffer, released, checked - released);
    released = checked;
    if (end == released || (piece.isEmpty() && released > 0)) {
      moveTo(unreleasedBytes());
    }
    return piece;
  }

  /** Returns the next data of a large chunk as a chunk. The last one gets the original's CRLF. */
  private ByteString splitChunk() {
    int from = scanned;
    skipData();
    if (scanned == from) {
      return ByteString.emptyByteString();
    }
    return ByteString.fromString(Integer.toHexString(scanned - from) + "\r\n")
        .concat(ByteString.fromArrayUnsafe(buffer, from, scanned - from))
        .concat(remaining > 0 ? CRLF : ByteString.emptyByteString());
  }

  /** Releases all further bytes unchecked, because the connection has switched protocols. */
  void upgrade() {
    state = State.UPGRADED;
    remaining = Long.MAX_VALUE;
    scanned = checked;
  }

  /** Returns the number of bytes that have not been released. */
  int unreleasedBytes() {
    return end - released;
  }

  /** Returns whether the next bytes belong to the head of a request. */
  boolean isInHead() {
    return state == State.HEAD;
  }

  /** Returns the heap that the unreleased bytes occupy. */
  int bufferBytes() {
    return buffer.length;
  }

  /**
   * Estimates the most heap that Akka HTTP holds for the released requests, in bytes. Its parser
   * keeps parts of the latest request, and one more request can wait for its turn.
   */
  int releasedHeapBytes() {
    return 2 * largestRequestHeapBytes + cachedNames * HEAP_PER_CACHED_NAME;
  }

  /** Copies the unreleased bytes to a new array, because released pieces refer to the old one. */
  private void moveTo(int capacity) {
    buffer = capacity == 0 ? NOTHING : Arrays.copyOfRange(buffer, released, released + capacity);
    checked -= released;
    lineStart -= released;
    scanned -= released;
    end -= released;
    released = 0;
  }

  private void scan() throws FramingException {
    while (scanned < end && checked - released < PIECE_BYTES && state != State.LARGE_CHUNK_DATA) {
      if (state == State.BODY || state == State.CHUNK_DATA || state == State.UPGRADED) {
        skipData();
      } else if (scanLine()) {
        onLine();
      }
      if (state == State.HEAD && checked > released) {
        return;
      }
    }
  }

  private void skipData() {
    int length = (int) Math.min(remaining, Math.min(end - scanned, PIECE_BYTES));
    scanned += length;
    remaining -= length;
    accept(remaining > 0 ? state : state == State.BODY ? State.HEAD : State.CHUNK_END);
  }

  /** Advances to the end of the line or of the input, and returns whether the line is complete. */
  private boolean scanLine() throws FramingException {
    int most =
        state == State.HEAD || state == State.TRAILER ? HEAD_BYTES_MAX : CHUNK_LINE_BYTES_MAX;
    while (scanned < end) {
      if (scanned - checked == most) {
        throw tooLarge();
      }
      boolean isAfterReturn = scanned > lineStart && buffer[scanned - 1] == '\r';
      int character = buffer[scanned++] & 0xff;
      // RFC 9112, section 2.2, allows a line of the head, but not of a chunk, to end without CR.
      if (character == '\n' && (isAfterReturn || state == State.HEAD)) {
        return true;
      }
      boolean isControl =
          character < ' ' ? character != '\t' && character != '\r' : character == 127;
      if (isControl || isAfterReturn) {
        throw new FramingException(
            400,
            character == TLS_HANDSHAKE_RECORD && state == State.HEAD && scanned == checked + 1
                ? "this port does not use TLS: begin the URL with http://"
                : "a line of the request has a control character, or does not end with CRLF");
      }
    }
    return false;
  }

  private FramingException tooLarge() {
    if (state != State.HEAD && state != State.TRAILER) {
      return new FramingException(
          400, "the size line of a chunk exceeds " + CHUNK_LINE_BYTES_MAX + " bytes");
    }
    String limit = HEAD_BYTES_MAX / 1024 + " KiB";
    return state == State.HEAD && head == null
        ? new FramingException(414, "the request line exceeds " + limit)
        : new FramingException(431, "the headers of the request exceed " + limit);
  }

  private void onLine() throws FramingException {
    int from = lineStart;
    int to = scanned - (scanned - from > 1 && buffer[scanned - 2] == '\r' ? 2 : 1);
    lineStart = scanned;
    RequestHead current = head;
    if (current == null) {
      // Akka HTTP would have this request executed, but would never send the response.
      if (isClosing) {
        throw new FramingException(400, "no request may follow one that closes the connection");
      }
      head = new RequestHead(buffer, from, to);
    } else if (state == State.CHUNK_SIZE) {
      remaining = chunkSize(from, to);
      if (remaining > PIECE_BYTES) {
        state = State.LARGE_CHUNK_DATA;
      } else {
        accept(remaining == 0 ? State.TRAILER : State.CHUNK_DATA);
      }
    } else if (state == State.CHUNK_END) {
      if (to > from) {
        throw new FramingException(400, "a chunk is longer than its size");
      }
      accept(State.CHUNK_SIZE);
    } else if (to > from) {
      current.addField(buffer, from, to);
    } else {
      onLastField(current);
    }
  }

  private void onLastField(RequestHead complete) {
    // The parsed request refers to the whole buffer.
    largestRequestHeapBytes =
        Math.max(largestRequestHeapBytes, buffer.length + complete.parsedHeapBytes());
    cachedNames = Math.min(CACHED_NAMES_MAX, cachedNames + complete.fields());
    remaining = complete.contentLength();
    isClosing |= state == State.HEAD && complete.isLast();
    if (state == State.HEAD && complete.isChunked()) {
      accept(State.CHUNK_SIZE);
    } else {
      accept(remaining > 0 ? State.BODY : State.HEAD);
    }
  }

  /** Parses a size line (RFC 9112, section 7.1). Some clients pad the size with spaces. */
  private long chunkSize(int from, int to) throws FramingException {
    long size = 0;
    int next = from;
    while (next < to && size <= Integer.MAX_VALUE && Character.digit(buffer[next], 16) >= 0) {
      size = size * 16 + Character.digit(buffer[next++], 16);
    }
    boolean isNumber = next > from && size <= Integer.MAX_VALUE;
    while (next < to && (buffer[next] == ' ' || buffer[next] == '\t')) {
      next++;
    }
    if (!isNumber || (next < to && buffer[next] != ';')) {
      throw new FramingException(
          400, "the size of a chunk must be a hexadecimal number of 31 bits");
    }
    return size;
  }

  /** Marks everything that has been scanned as valid. */
  private void accept(State following) {
    checked = scanned;
    lineStart = scanned;
    state = following;
    if (following == State.HEAD) {
      head = null;
    }
  }
}
