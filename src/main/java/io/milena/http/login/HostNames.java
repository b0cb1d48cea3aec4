package io.milena.http.login;

import akka.http.javadsl.model.HttpHeader;
import akka.http.javadsl.model.HttpRequest;
import io.milena.http.HttpFailure;
import io.milena.http.HttpSettings;
import io.milena.network.transport.TlsContext;
import java.net.InetSocketAddress;
import java.util.HashSet;
import java.util.Locale;
import java.util.Set;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Validates the {@code Host} header to prevent DNS rebinding. Any website can resolve its own name
 * to 127.0.0.1, and browsers then treat a local port as the same origin, but they still send that
 * name as {@code Host}.
 */
public final class HostNames {

  private static final String ANY = "*";

  /** Names that do not depend on DNS: IP addresses and the names of RFC 6761, section 6.3. */
  private static final Pattern FIXED =
      Pattern.compile("[0-9.]*|\\[[0-9a-f:.]+]|([a-z0-9.-]+\\.)?localhost");

  /** Names that public DNS cannot resolve, as those of containers and of Kubernetes Services. */
  private static final Pattern PRIVATE =
      Pattern.compile("[a-z0-9_-]+|[a-z0-9._-]+\\.(internal|local|svc|home\\.arpa)");

  private final Set<String> names = new HashSet<>();
  private final boolean allowsPrivateNames;
  private final @Nullable TlsContext tls;

  private HostNames(boolean allowsPrivateNames, @Nullable TlsContext tls) {
    this.tls = tls;
    this.allowsPrivateNames = allowsPrivateNames;
  }

  /**
   * Returns the allowed names. They include those of the port's certificate. If none are
   * configured, a port for other machines also allows the names of private networks.
   */
  public static HostNames of(HttpSettings settings, InetSocketAddress address) {
    HostNames known =
        new HostNames(
            settings.hosts().isEmpty() && !address.getAddress().isLoopbackAddress(),
            settings.tls());
    known.names.addAll(settings.ownHosts());
    known.names.addAll(settings.hosts());
    return known;
  }

  /** Rejects a request for any other host name with 403. */
  public void check(HttpRequest request) {
    if (names.contains(ANY)) {
      return;
    }
    String host = request.getHeader("Host").map(HttpHeader::value).orElse("");
    int colon = host.lastIndexOf(':');
    String name =
        (colon > host.lastIndexOf(']') ? host.substring(0, colon) : host).toLowerCase(Locale.ROOT);
    if (!names.contains(name)
        && !FIXED.matcher(name).matches()
        && !(allowsPrivateNames && PRIVATE.matcher(name).matches())
        && !isCertified(name)) {
      throw new HttpFailure(
          403,
          403,
          "the host name %1$s is not allowed on this port, to prevent DNS rebinding: use localhost or an IP address or, if the name is yours, start the node with -o milena.http-port.allowed-hosts=%1$s"
              .formatted(name));
    }
  }

  /** A wildcard matches only the first label (RFC 9525, section 6.3). */
  private boolean isCertified(String name) {
    String wildcard = name.replaceFirst("^[^.]+", ANY);
    return tls != null
        && tls.names().stream()
            .anyMatch(each -> each.equalsIgnoreCase(name) || each.equalsIgnoreCase(wildcard));
  }
}
