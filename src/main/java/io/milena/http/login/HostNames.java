package io.milena.http.login;

import akka.http.javadsl.model.HttpHeader;
import akka.http.javadsl.model.HttpRequest;
import io.milena.http.HttpFailure;
import io.milena.http.HttpSettings;
import java.net.InetSocketAddress;
import java.util.HashSet;
import java.util.Locale;
import java.util.Set;
import java.util.regex.Pattern;

/**
 * The names by which a port may be asked for. Against DNS rebinding: any web site can have its own
 * name mean 127.0.0.1, and browsers then let its pages use a port there as their own. They do send
 * that name as {@code Host}, though.
 */
public final class HostNames {

  private static final String ANY = "*";

  /** What no DNS server decides about: IP addresses, and the names of RFC 6761, section 6.3. */
  private static final Pattern FIXED =
      Pattern.compile("[0-9.]*|\\[[0-9a-f:.]+]|([a-z0-9.-]+\\.)?localhost");

  private final Set<String> names = new HashSet<>();

  private HostNames() {}

  /**
   * Unless names are configured, any will do where a login or a certificate keeps such pages out,
   * or where other machines come, by names that the node cannot know.
   */
  public static HostNames of(
      HttpSettings settings, InetSocketAddress address, boolean isLoginRequired) {
    HostNames known = new HostNames();
    known.names.addAll(settings.ownHosts());
    known.names.addAll(settings.hosts());
    if (settings.hosts().isEmpty()
        && (isLoginRequired
            || settings.tls() != null
            || !address.getAddress().isLoopbackAddress())) {
      known.names.add(ANY);
    }
    return known;
  }

  /** Refuses a request for another name with 403. */
  public void check(HttpRequest request) {
    if (names.contains(ANY)) {
      return;
    }
    String host = request.getHeader("Host").map(HttpHeader::value).orElse("");
    int colon = host.lastIndexOf(':');
    String name =
        (colon > host.lastIndexOf(']') ? host.substring(0, colon) : host).toLowerCase(Locale.ROOT);
    if (!names.contains(name) && !FIXED.matcher(name).matches()) {
      throw new HttpFailure(
          403,
          403,
          "this port does not answer to the name %1$s, which could be any web site's: use localhost or an IP address or, if the name is yours, start the node with -o milena.http-port.hosts=%1$s"
              .formatted(name));
    }
  }
}
