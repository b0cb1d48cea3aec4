package io.milena.http.transport;

import java.nio.charset.StandardCharsets;
import java.util.Locale;

/**
 * Checks the lines of one request's head and trailer (RFC 9112, sections 3, 5 and 6), and finds the
 * length of its body. A line is accepted only if Akka HTTP and a conforming proxy agree on where it
 * ends and what it means for the framing. Akka HTTP checks everything else.
 */
final class RequestHead {

  /** The maximum number of header fields. Akka HTTP does not count some repeated ones. */
  static final int FIELDS_MAX = 64;

  /** The maximum total size of the values that Akka HTTP parses into objects. */
  static final int PARSED_VALUE_BYTES_MAX = 1024;

  /** The heap that Akka HTTP uses for each byte of a path such as {@code /a/a/a}, rounded up. */
  private static final int HEAP_PER_PARSED_BYTE = 48;

  /** Any number with this many digits fits in a {@code long}. */
  private static final int LENGTH_DIGITS_MAX = 18;

  private static final String TOKEN_SYMBOLS = "!#$%&'*+-.^_`|~";

  private final boolean isHttp10;
  private final int lineBytes;
  private int fields;
  private int fieldBytes;
  private int parsedValueBytes;
  private long contentLength = -1;
  private boolean isChunked;
  private boolean hasHost;
  private boolean hasClose;
  private boolean hasKeepAlive;
  private boolean hasWebSocketKey;

  /** Begins a head with its request line, which is given without its terminator. */
  RequestHead(byte[] bytes, int from, int to) throws FramingException {
    String line = text(bytes, from, to);
    int target = line.indexOf(' ') + 1;
    int version = line.indexOf(' ', target) + 1;
    if (target < 2 || version < target + 2 || line.indexOf('\t') >= 0) {
      throw invalid("the request line must have the form METHOD TARGET HTTP/1.1");
    }
    isHttp10 = line.startsWith("HTTP/1.0", version);
    lineBytes = line.length();
  }

  /** Adds a field line, which is given without its terminator. */
  void addField(byte[] bytes, int from, int to) throws FramingException {
    int colon = from;
    while (colon < to && isTokenCharacter(bytes[colon])) {
      colon++;
    }
    if (colon == from || colon == to || bytes[colon] != ':') {
      throw invalid("a header must have the form NAME: VALUE, on one line");
    }
    if (++fields > FIELDS_MAX) {
      throw new FramingException(431, "the request has more than " + FIELDS_MAX + " headers");
    }
    fieldBytes += to - from;
    requireWholeCharacters(bytes, colon + 1, to);
    switch (text(bytes, from, colon).toLowerCase(Locale.ROOT)) {
      case "content-length" -> setLength(text(bytes, colon + 1, to).trim());
      case "transfer-encoding" -> setEncoding(text(bytes, colon + 1, to).trim());
      case "connection" -> {
        addParsedValue(to - colon - 1);
        addConnectionOptions(text(bytes, colon + 1, to));
      }
      case "host" -> {
        addParsedValue(to - colon - 1);
        addHost();
      }
      case "sec-websocket-key" -> {
        addParsedValue(to - colon - 1);
        hasWebSocketKey = true;
      }
      case "content-encoding",
          "content-type",
          "expect",
          "sec-websocket-protocol",
          "sec-websocket-version",
          "upgrade" ->
          addParsedValue(to - colon - 1);
      default -> {}
    }
    if (isChunked && contentLength >= 0) {
      throw invalid("a request must not have both Transfer-Encoding and Content-Length");
    }
    // Akka HTTP would respond with 101 but not switch. After HTTP/1.0, it would keep parsing
    // requests from bytes that are no longer checked.
    if (hasWebSocketKey && (isHttp10 || hasClose)) {
      throw invalid("a WebSocket upgrade requires HTTP/1.1, and must not have Connection: close");
    }
  }

  private void addConnectionOptions(String value) {
    for (String option : value.split(",", -1)) {
      hasClose |= option.trim().equalsIgnoreCase("close");
      hasKeepAlive |= option.trim().equalsIgnoreCase("keep-alive");
    }
  }

  /** Akka HTTP overlooks a second Host that it cannot parse, which a proxy might use. */
  private void addHost() throws FramingException {
    if (hasHost) {
      throw invalid("the request has several Host headers");
    }
    hasHost = true;
  }

  /** Akka HTTP skips the length that a UTF-8 lead byte announces, even past the end of the line. */
  private static void requireWholeCharacters(byte[] bytes, int from, int to)
      throws FramingException {
    int next = from;
    while (next < to) {
      int leadingOnes = Integer.numberOfLeadingZeros(~(bytes[next] << 24));
      next += leadingOnes >= 2 && leadingOnes <= 4 ? leadingOnes : 1;
    }
    if (next > to) {
      throw invalid("a header ends with an incomplete UTF-8 character");
    }
  }

  private void setLength(String value) throws FramingException {
    boolean isNumber = !value.isEmpty() && value.length() <= LENGTH_DIGITS_MAX;
    for (int i = 0; isNumber && i < value.length(); i++) {
      isNumber = value.charAt(i) >= '0' && value.charAt(i) <= '9';
    }
    if (!isNumber) {
      throw invalid("Content-Length must be a number of at most " + LENGTH_DIGITS_MAX + " digits");
    }
    long length = Long.parseLong(value);
    if (contentLength >= 0 && contentLength != length) {
      throw invalid("the request has several different values of Content-Length");
    }
    contentLength = length;
  }

  private void setEncoding(String value) throws FramingException {
    if (isChunked || isHttp10 || !value.equalsIgnoreCase("chunked")) {
      throw invalid("Transfer-Encoding must be a single 'chunked', and requires HTTP/1.1");
    }
    isChunked = true;
  }

  private void addParsedValue(int length) throws FramingException {
    parsedValueBytes += length;
    if (parsedValueBytes > PARSED_VALUE_BYTES_MAX) {
      throw new FramingException(
          431,
          "Host, Content-Type, Content-Encoding, Connection, Expect, Upgrade and the WebSocket"
              + " headers together exceed "
              + PARSED_VALUE_BYTES_MAX
              + " bytes");
    }
  }

  /** Returns whether the body has the chunked transfer coding. */
  boolean isChunked() {
    return isChunked;
  }

  /** Returns whether the connection closes after the response (RFC 9112, section 9.3). */
  boolean isLast() {
    return hasClose || (isHttp10 && !hasKeepAlive);
  }

  /** Returns the length of a body that is not chunked. */
  long contentLength() {
    return Math.max(0, contentLength);
  }

  /** Returns the number of fields so far. */
  int fields() {
    return fields;
  }

  /** Estimates the heap of the objects into which Akka HTTP parses this head, in bytes. */
  int parsedHeapBytes() {
    // A string that is not Latin-1 has two bytes per character.
    return 2 * fieldBytes + HEAP_PER_PARSED_BYTE * (lineBytes + parsedValueBytes);
  }

  private static boolean isTokenCharacter(byte character) {
    return character > 0
        && (Character.isLetterOrDigit(character) || TOKEN_SYMBOLS.indexOf(character) >= 0);
  }

  private static String text(byte[] bytes, int from, int to) {
    return new String(bytes, from, to - from, StandardCharsets.ISO_8859_1);
  }

  private static FramingException invalid(String message) {
    return new FramingException(400, message);
  }
}
