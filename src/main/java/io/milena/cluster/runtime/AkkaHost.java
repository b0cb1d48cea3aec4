package io.milena.cluster.runtime;

import java.net.URI;
import java.net.URISyntaxException;
import java.nio.charset.StandardCharsets;
import java.util.HexFormat;

/**
 * How a host is written in Akka's addresses. Those are URIs, in which a host may have neither an
 * underscore nor a last part of digits; names of services in containers have both, and resolve all
 * the same. Such a name is written as another, in hexadecimal, and read again by {@link HostLookup}
 * when a connection is made. So it is looked up anew each time, as any other is.
 */
public final class AkkaHost {

  /** Below a domain that nobody can have (RFC 2606). */
  private static final String SUFFIX = ".milena-host.invalid";

  private static final String PREFIX = "x";

  private AkkaHost() {}

  /**
   * For an address of Akka's.
   *
   * @param host a name or an address, an IPv6 one without its brackets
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

  /** What {@link #of} made this of; or what it is, as it may also be the name of a host. */
  static String read(String written) {
    if (!written.startsWith(PREFIX) || !written.endsWith(SUFFIX)) {
      return written;
    }
    String digits = written.substring(PREFIX.length(), written.length() - SUFFIX.length());
    return new String(HexFormat.of().parseHex(digits), StandardCharsets.UTF_8);
  }
}
