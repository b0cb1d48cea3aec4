package io.milena.wire;

import io.milena.wire.login.ClientEndpoint;
import io.milena.wire.login.Logins;
import io.milena.wire.transport.TlsContext;
import java.io.DataInputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.util.Optional;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Supplier;
import javax.net.ssl.SSLSocket;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Answers a single private API for a node whose {@link KafkaServer} does not listen yet: the
 * counterpart of {@link PrivateClient}. Each connection is good for one request without a body;
 * whoever wants anything else, or says nothing, finds it closed.
 */
public final class PrivateServer implements AutoCloseable {

  private static final int REQUEST_TIMEOUT_MS = 1_000;

  /** Accepting fails where there are no more files to open: that takes time to change. */
  private static final long RETRY_NANOS = TimeUnit.SECONDS.toNanos(1);

  private static final Logger log = LoggerFactory.getLogger(PrivateServer.class);

  /** Connections that are answered at a time; others wait to be accepted. */
  private static final int ANSWERED_MAX = 64;

  private final Semaphore free = new Semaphore(ANSWERED_MAX);
  private final ServerSocket listening;
  private final ListenerSecurity security;
  private final short key;
  private final short version;
  private final Supplier<byte[]> answer;
  private final Thread accepting;

  private PrivateServer(
      ServerSocket listening,
      ListenerSecurity security,
      short key,
      short version,
      Supplier<byte[]> answer) {
    this.listening = listening;
    this.security = security;
    this.key = key;
    this.version = version;
    this.answer = answer;
    this.accepting = Thread.ofVirtual().name("milena-private-server").unstarted(this::accept);
  }

  /**
   * Begins to listen.
   *
   * @param key of the API, see {@link io.milena.wire.handler.PrivateApi}
   * @param version the only one that is served
   * @param answer gives the body of each answer; called on several threads at once
   * @throws IOException when the address cannot be listened on
   */
  public static PrivateServer start(
      ListenAddress address, short key, short version, Supplier<byte[]> answer) throws IOException {
    ServerSocket listening = new ServerSocket();
    try {
      listening.setReuseAddress(true);
      listening.bind(
          address.host().isEmpty()
              ? new InetSocketAddress(address.port())
              : new InetSocketAddress(InetAddress.getByName(address.host()), address.port()));
    } catch (IOException failure) {
      listening.close();
      throw failure;
    }
    PrivateServer server = new PrivateServer(listening, address.security(), key, version, answer);
    server.accepting.start();
    return server;
  }

  /** Where it listens, with the port it got. */
  public InetSocketAddress address() {
    return (InetSocketAddress) listening.getLocalSocketAddress();
  }

  private void accept() {
    while (!listening.isClosed()) {
      free.acquireUninterruptibly();
      try {
        Socket socket = listening.accept();
        Thread.ofVirtual()
            .name("milena-private-answer")
            .start(() -> {
              try {
                serve(socket);
              } finally {
                free.release();
              }
            });
      } catch (IOException failure) {
        free.release();
        if (!listening.isClosed()) {
          log.warn("a connection to {} was not accepted: {}", address(), failure.toString());
          LockSupport.parkNanos(RETRY_NANOS);
        }
      }
    }
  }

  private void serve(Socket accepted) {
    try (accepted) {
      accepted.setSoTimeout(REQUEST_TIMEOUT_MS);
      TlsContext tls = security.tls();
      Socket socket = tls == null ? accepted : tls.accept(accepted);
      DataInputStream in = new DataInputStream(socket.getInputStream());
      Logins logins = security.logins();
      if (logins != null) {
        logins.await(
            new ClientEndpoint(
                accepted.getInetAddress(),
                socket instanceof SSLSocket encrypted
                    ? Optional.of(encrypted.getSession())
                    : Optional.empty()),
            in,
            socket.getOutputStream());
      }
      boolean isServed =
          in.readInt() == PrivateRequest.HEADER_BYTES
              && in.readShort() == key
              && in.readShort() == version;
      if (isServed) {
        int correlationId = in.readInt();
        byte[] body = answer.get();
        socket
            .getOutputStream()
            .write(
                ByteBuffer.allocate(2 * Integer.BYTES + body.length)
                    .putInt(Integer.BYTES + body.length)
                    .putInt(correlationId)
                    .put(body)
                    .array());
      }
    } catch (IOException gone) {
      log.debug("{}: {}", accepted, gone.toString());
    }
  }

  /** Stops listening: the address is free when this returns. */
  @Override
  public void close() {
    try {
      listening.close();
      accepting.join(); // the system has the socket until the accept in it has ended
    } catch (IOException failure) {
      log.warn("the listener on {} could not be closed", address(), failure);
    } catch (InterruptedException interrupted) {
      Thread.currentThread().interrupt();
    }
  }
}
