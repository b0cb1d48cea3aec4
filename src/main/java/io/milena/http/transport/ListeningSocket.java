package io.milena.http.transport;

import java.io.Closeable;
import java.io.IOException;
import java.net.BindException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.StandardSocketOptions;
import java.nio.channels.ClosedSelectorException;
import java.nio.channels.SelectionKey;
import java.nio.channels.Selector;
import java.nio.channels.ServerSocketChannel;

/** A socket that listens before the server is ready. Clients wait in its accept backlog. */
public final class ListeningSocket implements Closeable {

  private static final int BACKLOG = 1024;

  /** The number of consecutive ports to try before falling back to an ephemeral port. */
  private static final int TRIES = 20;

  private final ServerSocketChannel channel;
  private final Selector selector;
  private final InetSocketAddress address;

  private ListeningSocket(ServerSocketChannel channel, Selector selector) throws IOException {
    this.channel = channel;
    this.selector = selector;
    this.address = (InetSocketAddress) channel.getLocalAddress();
  }

  /**
   * Listens on an address.
   *
   * @throws IOException if the address cannot be bound
   */
  public static ListeningSocket at(InetSocketAddress address) throws IOException {
    Selector selector = Selector.open();
    ServerSocketChannel channel = ServerSocketChannel.open();
    try {
      channel.setOption(StandardSocketOptions.SO_REUSEADDR, true);
      channel.bind(address, BACKLOG);
      channel.configureBlocking(false);
      channel.register(selector, SelectionKey.OP_ACCEPT);
      return new ListeningSocket(channel, selector);
    } catch (IOException | RuntimeException failure) {
      channel.close();
      selector.close();
      throw failure;
    }
  }

  /** Listens on the given port if it is free, otherwise on a following or an ephemeral port. */
  public static ListeningSocket near(InetSocketAddress address) throws IOException {
    for (int port = address.getPort(); port < address.getPort() + TRIES && port <= 0xFFFF; port++) {
      try {
        // On BSD and macOS, our bind could otherwise shadow a server on the wildcard address.
        try (Socket probe = new Socket()) {
          probe.setReuseAddress(true);
          probe.bind(new InetSocketAddress(port));
        }
        return at(new InetSocketAddress(address.getAddress(), port));
      } catch (BindException _) {
        // The port is in use.
      }
    }
    return at(new InetSocketAddress(address.getAddress(), 0));
  }

  /** Returns the bound address, including the actual port. */
  public InetSocketAddress address() {
    return address;
  }

  /** Waits for a client to connect, without accepting it. Returns false if the socket is closed. */
  public boolean awaitClient() throws IOException {
    try {
      while (selector.select(_ -> {}) == 0) {
        // Spurious wakeup.
      }
      return true;
    } catch (ClosedSelectorException _) {
      return false;
    }
  }

  /** Hands the channel over to the server, which ends any wait in {@link #awaitClient}. */
  ServerSocketChannel handOver() throws IOException {
    selector.close();
    return channel;
  }

  @Override
  public void close() throws IOException {
    handOver().close();
  }
}
