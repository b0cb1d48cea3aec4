package io.milena.wire.transport;

import java.io.EOFException;
import java.io.IOException;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import javax.net.ssl.SSLException;

/** Says why two sides did not come to terms, and what to do, where the JDK's words do not. */
public final class TlsFailure {

  /**
   * @param said part of what the JDK or BoringSSL says
   * @param meaning what is wrong with the peer, and what to do
   */
  private record Known(Pattern said, String meaning) {
    Known(String said, String meaning) {
      this(Pattern.compile(said), meaning);
    }
  }

  /** Among several lines of addresses and source files. */
  private static final Pattern CODE_OF_BORINGSSL = Pattern.compile("OPENSSL_internal:(\\w+)");

  private static final String EXPIRED =
      "its certificate has expired, or is not valid yet: renew it";

  private static final String CLOSED = "it closed the connection during the TLS handshake";

  private static final String OF_OTHER_NAMES =
      "its certificate is for other names than the one by which nodes reach it: issue one for that,"
          + " or set ssl.endpoint.identification.algorithm to nothing";

  /** Of clients; the first that fits. */
  private static final List<Known> OF_CLIENTS =
      List.of(
          new Known(
              "alert: certificate_expired|_ALERT_CERTIFICATE_EXPIRED",
              "it says that this node's certificate has expired: renew it"),
          new Known(
              "alert: |_ALERT_",
              "it does not accept this node's certificate or the versions of TLS that it speaks:"
                  + " the client needs the authority that issued the certificate (ssl.truststore.*,"
                  + " ssl.ca.location), and the certificate the name that the client connects to"),
          new Known(
              "Empty client certificate chain",
              "it has no certificate of an authority that ssl.truststore.* of this node has, and"
                  + " ssl.client.auth asks for one: give the client one (ssl.keystore.*)"),
          new Known("validity check failed", EXPIRED),
          new Known(
              "PKIX path",
              "its certificate was not issued by an authority that ssl.truststore.* of this node"
                  + " has"));

  /** Of nodes that this one connects to; the first that fits. */
  private static final List<Known> OF_NODES =
      List.of(
          new Known("validity check failed", EXPIRED),
          new Known(
              "PKIX path",
              "its certificate was not issued by an authority that ssl.truststore.* here has"),
          new Known("terminated the handshake", CLOSED),
          new Known("No subject alternative", OF_OTHER_NAMES),
          new Known("No name matching", OF_OTHER_NAMES),
          new Known(
              "Unsupported or unrecognized SSL message",
              "it does not speak TLS there: name a listener of the same security protocol"),
          new Known(
              "alert: ",
              "it does not accept the certificate that it was shown, or there was none: set"
                  + " ssl.keystore.* here, from an authority that ssl.truststore.* there has"));

  private TlsFailure() {}

  /** Why a client's handshake failed, as a clause about the client. */
  public static String ofClient(IOException failure) {
    return reason(failure, OF_CLIENTS);
  }

  /** Why there is no agreement with another node's listener, as a clause about that node. */
  public static String ofNode(IOException failure) {
    return reason(failure, OF_NODES);
  }

  private static String reason(IOException failure, List<Known> known) {
    if (failure instanceof EOFException) {
      return CLOSED;
    }
    if (!(failure instanceof SSLException)) {
      return String.valueOf(failure.getMessage());
    }
    StringBuilder said = new StringBuilder();
    for (Throwable each = failure; each != null; each = each.getCause()) {
      said.append(each.getMessage()).append("; ");
    }
    return known.stream()
        .filter(each -> each.said().matcher(said).find())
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
