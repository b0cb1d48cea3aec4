package io.milena.wire;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.milena.wire.transport.TlsContext;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.net.Socket;
import java.net.SocketException;
import java.net.SocketTimeoutException;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.Random;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLException;

/**
 * Sends damaged bytes to a port on this machine that speaks TLS, each time on a new connection, and
 * then no more. A server that does not close it in turn fails the test.
 */
public final class TlsFuzzer {

  private static final String HOST = "127.0.0.1";
  private static final int PATIENCE_MS = 45_000;

  private final TlsContext tls;
  private final long seed;
  private final Random random;
  private final byte[] hello;

  public TlsFuzzer(TlsContext tls, long seed) throws IOException {
    this.tls = tls;
    this.seed = seed;
    this.random = new Random(seed);
    SSLEngine engine = tls.connecting(HOST, 1);
    ByteBuffer record = ByteBuffer.allocate(engine.getSession().getPacketBufferSize());
    engine.wrap(ByteBuffer.allocate(0), record);
    this.hello = Arrays.copyOf(record.array(), record.position());
  }

  /** In place of a handshake. */
  public void sendDamagedHello(int port) throws IOException {
    try (Socket socket = connect(port)) {
      exchange(socket, hello);
    }
  }

  /** After a handshake; returns what the server said, a character for each byte. */
  public String sendDamaged(int port, byte[] request) throws IOException {
    try (Socket plain = connect(port);
        Socket socket = tls.connect(plain, HOST, port)) {
      return exchange(socket, request);
    }
  }

  private static Socket connect(int port) throws IOException {
    Socket socket = new Socket(HOST, port);
    socket.setSoTimeout(PATIENCE_MS);
    socket.setTcpNoDelay(true);
    return socket;
  }

  private String exchange(Socket socket, byte[] whole) throws IOException {
    byte[] damaged =
        Arrays.copyOf(
            whole, random.nextInt(4) == 0 ? 1 + random.nextInt(2 * whole.length) : whole.length);
    for (int i = random.nextInt(4); i > 0; i--) {
      // More often near the beginning, where types and lengths are.
      damaged[random.nextInt(1 + random.nextInt(damaged.length))] = (byte) random.nextInt();
    }
    ByteArrayOutputStream said = new ByteArrayOutputStream();
    try {
      socket.getOutputStream().write(damaged);
      socket.shutdownOutput();
      socket.getInputStream().transferTo(said);
    } catch (SocketTimeoutException open) {
      throw new AssertionError(
          "seed %d: %s stays open after %s"
              .formatted(seed, socket, HexFormat.of().formatHex(damaged)),
          open);
    } catch (SocketException | SSLException reset) {
      // As good as closed.
    }
    return said.toString(ISO_8859_1);
  }
}
