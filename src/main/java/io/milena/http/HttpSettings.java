package io.milena.http;

import io.milena.http.transport.HttpLimits;
import io.milena.wire.transport.TlsContext;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * How the HTTP port is to be.
 *
 * @param ownHosts names that the node listens on or advertises, in lower case
 * @param hosts further names by which clients may ask for it, in lower case; {@code *} for any
 * @param tls encrypts it, and may ask for certificates; null where it is not encrypted
 * @param corsOrigins origins of web pages that may use it; none by default
 * @param isConsoleReadOnly whether the console offers nothing that changes something
 * @param limits of connections
 */
public record HttpSettings(
    Set<String> ownHosts,
    Set<String> hosts,
    @Nullable TlsContext tls,
    Set<String> corsOrigins,
    boolean isConsoleReadOnly,
    HttpLimits limits) {

  public HttpSettings {
    ownHosts = Set.copyOf(ownHosts);
    hosts = Set.copyOf(hosts);
    corsOrigins = Set.copyOf(corsOrigins);
  }
}
