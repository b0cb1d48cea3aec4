package io.milena.http;

import io.milena.http.transport.HttpLimits;
import io.milena.network.transport.TlsContext;
import io.milena.security.oidc.OidcSettings;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The configuration of the HTTP port.
 *
 * @param ownHosts the host names that the node listens on or advertises, in lower case
 * @param hosts additional allowed host names, in lower case; {@code *} for any
 * @param tls the TLS context, which may request client certificates; null for plaintext
 * @param corsOrigins the origins allowed to make cross-origin requests; none by default
 * @param isConsoleReadOnly whether the console hides all actions that modify state
 * @param limits the connection limits
 * @param oidc the identity provider at which console users can log in
 */
public record HttpSettings(
    Set<String> ownHosts,
    Set<String> hosts,
    @Nullable TlsContext tls,
    Set<String> corsOrigins,
    boolean isConsoleReadOnly,
    HttpLimits limits,
    OidcSettings oidc) {

  public HttpSettings {
    ownHosts = Set.copyOf(ownHosts);
    hosts = Set.copyOf(hosts);
    corsOrigins = Set.copyOf(corsOrigins);
  }
}
