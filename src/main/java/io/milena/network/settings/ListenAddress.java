package io.milena.network.settings;

/**
 * The address on which a listener accepts connections.
 *
 * @param listenerName the listener name, as in {@code advertised.listeners}
 * @param host the name or address of the interface to bind, or an empty string for all interfaces
 * @param port the port, or 0 for any free port
 * @param security the listener's encryption and authentication
 */
public record ListenAddress(String listenerName, String host, int port, ListenerSecurity security) {

  public ListenAddress {
    if (port < 0 || port > 65_535) {
      throw new IllegalArgumentException("Port " + port + " is not between 0 and 65535");
    }
  }

  /** Creates the address of a listener without encryption or authentication. */
  public ListenAddress(String listenerName, String host, int port) {
    this(listenerName, host, port, ListenerSecurity.NONE);
  }

  @Override
  public String toString() {
    return host + ":" + port;
  }
}
