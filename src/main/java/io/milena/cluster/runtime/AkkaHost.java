package io.milena.cluster.runtime;

import java.net.URI;
import java.net.URISyntaxException;
import java.nio.charset.StandardCharsets;
import java.util.HexFormat;

/**
 * Encodes host names for Akka addresses. These are URIs, whose host may neither contain an
 * underscore nor end in an all-digit label. Container service names can do both and still resolve.
 * Such a name is encoded in hexadecimal, and {@link HostLookup} decodes it when a connection is
 * made, so it is resolved each time like any other name.
 */
public final class AkkaHost {

  /** A suffix in a reserved domain (RFC 2606). */
  private static final String SUFFIX = ".milena-host.invalid";

  private static final String PREFIX = "x";

  private AkkaHost() {}

  /**
   * Returns the form of a host to use in an Akka address.
   *
   * @param host a host name or an IP address; an IPv6 address must not have brackets
   */
  public static String of(String host) {
    String written = host.contains(":") ? "[" + host + "]" : host;
    return isHostOfUri(written)
        ? written
        : PREFIX + HexFormat.of().formatHex(host.getBytes(StandardCharsets.UTF_8)) + SUFFIX;
  }

  private static boolean isHostOfUri(String host) {
    try {
      return host.equals(new URI("akka://system@" + host + ":1").getHost());
    } catch (URISyntaxException notThere) {
      return false;
    }
  }

  /** Decodes a name that {@link #of} encoded, and returns any other name unchanged. */
  static String read(String written) {
    if (!written.startsWith(PREFIX) || !written.endsWith(SUFFIX)) {
      return written;
    }
    String digits = written.substring(PREFIX.length(), written.length() - SUFFIX.length());
    return new String(HexFormat.of().parseHex(digits), StandardCharsets.UTF_8);
  }
}
