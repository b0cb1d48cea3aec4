package io.milena.network;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.milena.network.transport.TlsContext;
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
 * Sends corrupt bytes to a local TLS port, each time on a new connection, and then stops sending.
 * The test fails if the server does not close the connection.
 */
public final class TlsFuzzer {

  private static final String HOST = "127.0.0.1";
  private static final int TIMEOUT_MS = 45_000;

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

  /** Sends corrupt bytes instead of a handshake. */
  public void sendCorruptHello(int port) throws IOException {
    try (Socket socket = connect(port)) {
      exchange(socket, hello);
    }
  }

  /** Sends a corrupt request after a handshake and returns the response, one character per byte. */
  public String sendCorrupt(int port, byte[] request) throws IOException {
    try (Socket plain = connect(port);
        Socket socket = tls.connect(plain, HOST, port)) {
      return exchange(socket, request);
    }
  }

  private static Socket connect(int port) throws IOException {
    Socket socket = new Socket(HOST, port);
    socket.setSoTimeout(TIMEOUT_MS);
    socket.setTcpNoDelay(true);
    return socket;
  }

  private String exchange(Socket socket, byte[] whole) throws IOException {
    byte[] corrupt =
        Arrays.copyOf(
            whole, random.nextInt(4) == 0 ? 1 + random.nextInt(2 * whole.length) : whole.length);
    for (int i = random.nextInt(4); i > 0; i--) {
      // Prefer positions near the start, where the types and lengths are.
      corrupt[random.nextInt(1 + random.nextInt(corrupt.length))] = (byte) random.nextInt();
    }
    ByteArrayOutputStream output = new ByteArrayOutputStream();
    try {
      socket.getOutputStream().write(corrupt);
      socket.shutdownOutput();
      socket.getInputStream().transferTo(output);
    } catch (SocketTimeoutException open) {
      throw new AssertionError(
          "seed %d: %s stays open after %s"
              .formatted(seed, socket, HexFormat.of().formatHex(corrupt)),
          open);
    } catch (SocketException | SSLException reset) {
      // Treat this as a closed connection.
    }
    return output.toString(ISO_8859_1);
  }
}
