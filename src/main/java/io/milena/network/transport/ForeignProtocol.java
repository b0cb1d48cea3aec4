package io.milena.network.transport;

/**
 * Recognizes other protocols by their first four bytes, which the Kafka protocol reads as a frame
 * size.
 */
public final class ForeignProtocol {
  private static final int TLS_HANDSHAKE = 0x16;
  private static final int TLS_MAJOR_VERSION = 0x03;

  /** An upper bound for a Kafka client's first frame, which is normally ApiVersions. */
  private static final int FIRST_FRAME_BYTES_MAX = 1 << 20;

  private ForeignProtocol() {}

  /**
   * Returns a sentence to append to an error message that names the peer's probable protocol and
   * the remedy, or an empty string if the protocol is unknown.
   */
  public static String hint(int sizeField) {
    if (sizeField >>> 24 == TLS_HANDSHAKE && (sizeField >>> 16 & 0xff) == TLS_MAJOR_VERSION) {
      return ". It looks like a TLS handshake, and this listener is not encrypted: set"
          + " security.protocol=PLAINTEXT in the client";
    }
    return hintOfHttp(sizeField);
  }

  /** Works like {@link #hint} for a listener that expects a TLS handshake. */
  static String hintOfPlain(int firstBytes) {
    boolean isSize = firstBytes > 0 && firstBytes < FIRST_FRAME_BYTES_MAX;
    return isSize
        ? ". It looks like Kafka's protocol without encryption, and this listener is encrypted: set"
            + " security.protocol=SSL, or SASL_SSL, in the client"
        : hintOfHttp(firstBytes);
  }

  private static String hintOfHttp(int firstBytes) {
    return switch (ascii(firstBytes)) {
      case "GET ", "POST", "PUT ", "HEAD", "DELE", "OPTI", "PATC", "CONN", "PRI " ->
          ". It looks like an HTTP request, and this is a Kafka port: use the HTTP port, which is"
              + " set with --http HOST:PORT";
      default -> "";
    };
  }

  private static String ascii(int bytes) {
    StringBuilder text = new StringBuilder();
    for (int shift = 24; shift >= 0; shift -= 8) {
      text.append((char) (bytes >>> shift & 0xff));
    }
    return text.toString();
  }
}
