package io.milena.node.settings;

import java.net.InetAddress;
import java.net.UnknownHostException;

/**
 * A host and port to listen on or to connect to.
 *
 * @param host a host name or IP address (IPv6 without brackets); empty for all interfaces
 * @param port the port; 0 selects a free one
 */
public record HostPort(String host, int port) {

  /**
   * Parses {@code HOST:PORT}.
   *
   * @param setting the name of the setting, for error messages
   * @throws StartupException if the value is malformed
   */
  public static HostPort parse(String setting, String value) {
    int colon = value.lastIndexOf(':');
    try {
      int port = Integer.parseInt(value.substring(colon + 1).trim());
      if (colon < 0 || port < 0 || port > 65_535) {
        throw new NumberFormatException("port " + port);
      }
      String host = value.substring(0, colon).trim();
      if (host.startsWith("[") && host.endsWith("]")) {
        host = host.substring(1, host.length() - 1);
      }
      return new HostPort(host, port);
    } catch (NumberFormatException notAPort) {
      throw StartupException.wrongConfiguration(
          setting + " is '" + value + "': write it as HOST:PORT, with a port from 0 to 65535",
          notAPort);
    }
  }

  /** Returns whether this is a wildcard address. */
  public boolean isWildcard() {
    return host.isEmpty() || host.equals("0.0.0.0") || host.equals("::");
  }

  /** Returns whether only this machine can reach the address. The host is not resolved. */
  public boolean isLoopback() {
    return host.equals("localhost") || host.startsWith("127.") || host.equals("::1");
  }

  /**
   * Returns the address that others connect to. A wildcard address is replaced by the machine's
   * host name.
   */
  public HostPort connectAddress() {
    return isWildcard() ? new HostPort(nameOfMachine(), port) : this;
  }

  private static String nameOfMachine() {
    try {
      return InetAddress.getLocalHost().getCanonicalHostName();
    } catch (UnknownHostException noName) {
      return "localhost";
    }
  }

  /** Returns a copy with another port. */
  public HostPort withPort(int other) {
    return new HostPort(host, other);
  }

  @Override
  public String toString() {
    return (host.contains(":") ? "[" + host + "]" : host) + ":" + port;
  }
}
