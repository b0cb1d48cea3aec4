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

/**
 * A socket that listens before there is anything to serve it: who connects waits in its backlog.
 */
public final class ListeningSocket implements Closeable {

  private static final int BACKLOG = 1024;

  /** So many ports in a row are tried before any will do. */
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
   * Listens.
   *
   * @throws IOException when the address cannot be listened on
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

  /** Listens on this port if it is free, else on one of the next, else on any. */
  public static ListeningSocket near(InetSocketAddress address) throws IOException {
    for (int port = address.getPort(); port < address.getPort() + TRIES && port <= 0xFFFF; port++) {
      try {
        // BSD and macOS would let us take the clients of a server that listens on every interface.
        try (Socket probe = new Socket()) {
          probe.setReuseAddress(true);
          probe.bind(new InetSocketAddress(port));
        }
        return at(new InetSocketAddress(address.getAddress(), port));
      } catch (BindException _) {
        // Taken.
      }
    }
    return at(new InetSocketAddress(address.getAddress(), 0));
  }

  /** Where it listens, with the port it got. */
  public InetSocketAddress address() {
    return address;
  }

  /** Waits until somebody connects, whom it does not accept; false once it is closed. */
  public boolean awaitClient() throws IOException {
    try {
      while (selector.select(_ -> {}) == 0) {
        // Woken for nothing.
      }
      return true;
    } catch (ClosedSelectorException _) {
      return false;
    }
  }

  /** Hands the channel over to who serves it; nobody waits here any more. */
  ServerSocketChannel handOver() throws IOException {
    selector.close();
    return channel;
  }

  @Override
  public void close() throws IOException {
    handOver().close();
  }
}
