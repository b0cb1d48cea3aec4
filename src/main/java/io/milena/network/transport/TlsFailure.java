package io.milena.network.transport;

import java.io.EOFException;
import java.io.IOException;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import javax.net.ssl.SSLException;

/** Translates TLS handshake failures into messages that state the cause and the remedy. */
public final class TlsFailure {

  /**
   * A known failure.
   *
   * @param pattern a pattern that matches part of the JDK's or BoringSSL's message
   * @param meaning the problem with the peer, and the remedy
   */
  private record Known(Pattern pattern, String meaning) {
    Known(String pattern, String meaning) {
      this(Pattern.compile(pattern), meaning);
    }
  }

  /**
   * Extracts the error code from BoringSSL's message, which has several lines of addresses and
   * source files.
   */
  private static final Pattern CODE_OF_BORINGSSL = Pattern.compile("OPENSSL_internal:(\\w+)");

  private static final String EXPIRED =
      "its certificate has expired, or is not valid yet: renew it";

  private static final String CLOSED = "it closed the connection during the TLS handshake";

  private static final String OF_OTHER_NAMES =
      "its certificate does not match the host name used to connect to it: issue a certificate for"
          + " that name, or set ssl.endpoint.identification.algorithm to an empty value";

  /** Failures of incoming connections. The first match applies. */
  private static final List<Known> OF_CLIENTS =
      List.of(
          new Known(
              "alert: certificate_expired|_ALERT_CERTIFICATE_EXPIRED",
              "it reports that this node's certificate has expired: renew the certificate"),
          new Known(
              "alert: |_ALERT_",
              "it does not accept this node's certificate or TLS versions: the client must trust"
                  + " the issuing CA (ssl.truststore.*, ssl.ca.location), and the certificate must"
                  + " contain the host name that the client connects to"),
          new Known(
              "Empty client certificate chain",
              "it has no certificate from a CA in this node's ssl.truststore.*, and ssl.client.auth"
                  + " requires one: configure ssl.keystore.* in the client"),
          new Known("validity check failed", EXPIRED),
          new Known(
              "PKIX path",
              "its certificate was not issued by a CA in this node's ssl.truststore.*"));

  /** Failures of outgoing connections to nodes. The first match applies. */
  private static final List<Known> OF_NODES =
      List.of(
          new Known("validity check failed", EXPIRED),
          new Known(
              "PKIX path", "its certificate was not issued by a CA in the local ssl.truststore.*"),
          new Known("No subject alternative", OF_OTHER_NAMES),
          new Known("No name matching", OF_OTHER_NAMES),
          new Known(
              "alert: ",
              "it does not accept the client certificate, or none was presented: set ssl.keystore.*"
                  + " to a certificate from a CA in that node's ssl.truststore.*"));

  private TlsFailure() {}

  /**
   * Explains a failed handshake with a client, as a clause that follows a mention of the client.
   */
  public static String ofClient(IOException failure) {
    return reason(failure, OF_CLIENTS);
  }

  /**
   * Explains a failed handshake with another node's listener, as a clause that follows a mention of
   * that node.
   */
  public static String ofNode(IOException failure) {
    return failure instanceof NoTlsException
        ? "it does not use TLS on that port: specify a listener with the same security protocol"
        : reason(failure, OF_NODES);
  }

  private static String reason(IOException failure, List<Known> known) {
    if (failure instanceof EOFException) {
      return CLOSED;
    }
    if (!(failure instanceof SSLException)) {
      return String.valueOf(failure.getMessage());
    }
    StringBuilder message = new StringBuilder();
    for (Throwable each = failure; each != null; each = each.getCause()) {
      message.append(each.getMessage()).append("; ");
    }
    return known.stream()
        .filter(each -> each.pattern().matcher(message).find())
        .findFirst()
        .map(each -> each.meaning() + " [" + gist(failure) + "]")
        .orElseGet(() -> "its TLS handshake failed: " + gist(failure));
  }

  private static String gist(IOException failure) {
    String message = String.valueOf(failure.getMessage());
    Matcher code = CODE_OF_BORINGSSL.matcher(message);
    return code.find() ? code.group(1) : message;
  }
}
