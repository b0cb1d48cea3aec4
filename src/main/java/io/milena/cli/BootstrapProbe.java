package io.milena.cli;

import java.io.DataInputStream;
import java.io.EOFException;
import java.io.IOException;
import java.net.ConnectException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.SocketException;
import java.net.SocketTimeoutException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.Optional;
import org.apache.kafka.common.protocol.ApiKeys;

/**
 * Checks whether an address is a Kafka listener by sending it an ApiVersions request. Kafka clients
 * retry any failure until their timeout and then do not report the cause, so the CLI probes first.
 */
final class BootstrapProbe {

  /** The failure reported when nothing is listening at the address. */
  static final String REFUSED = "connection refused";

  /** How long one address may take to accept a connection before the next is tried. */
  private static final int CONNECT_TIMEOUT_MS = 3_000;

  private static final int CORRELATION_ID = 0x4d696c65;

  /** The largest plausible response. An ApiVersions response has a few hundred bytes. */
  private static final int RESPONSE_MAX_BYTES = 1 << 20;

  /** The ASCII bytes "HTTP", which an HTTP server sends in place of the response size. */
  private static final int HTTP = 0x48545450;

  private BootstrapProbe() {}

  /**
   * Returns why the address is unusable, or empty if a Kafka listener responds.
   *
   * @param isPlaintext whether the client uses PLAINTEXT; if not, only the TCP connection is tested
   */
  static Optional<String> fault(InetSocketAddress address, boolean isPlaintext, Duration timeout) {
    if (address.isUnresolved()) {
      return Optional.of("host '" + address.getHostString() + "' is unknown");
    }
    int timeoutMs = Math.toIntExact(Math.min(timeout.toMillis(), Integer.MAX_VALUE));
    try (Socket socket = new Socket()) {
      socket.connect(address, Math.min(CONNECT_TIMEOUT_MS, timeoutMs));
      if (!isPlaintext) {
        return Optional.empty();
      }
      socket.setSoTimeout(timeoutMs);
      socket.getOutputStream().write(apiVersionsRequest());
      return checkResponse(new DataInputStream(socket.getInputStream()));
    } catch (ConnectException _) {
      return Optional.of(REFUSED);
    } catch (SocketTimeoutException _) {
      return Optional.of(
          "it accepts connections but does not respond: it is not a Kafka listener, or the node is"
              + " still starting or is hung; use --timeout to wait longer");
    } catch (EOFException | SocketException _) { // the end of the stream, or a reset
      return Optional.of(
          "it closes connections without responding: it is not a Kafka listener, or it uses TLS,"
              + " which requires --command-config");
    } catch (IOException e) {
      return Optional.of(e.getMessage() == null ? "no connection" : e.getMessage());
    }
  }

  /** ApiVersions v0, which has no body: size, API key, version, correlation id, no client id. */
  private static byte[] apiVersionsRequest() {
    int size = Short.BYTES + Short.BYTES + Integer.BYTES + Short.BYTES;
    return ByteBuffer.allocate(Integer.BYTES + size)
        .putInt(size)
        .putShort(ApiKeys.API_VERSIONS.id)
        .putShort((short) 0)
        .putInt(CORRELATION_ID)
        .putShort((short) -1)
        .array();
  }

  private static Optional<String> checkResponse(DataInputStream response) throws IOException {
    int size = response.readInt();
    if (size == HTTP) {
      return Optional.of("it is an HTTP server: use the node's Kafka port");
    }
    if (size < Integer.BYTES || size > RESPONSE_MAX_BYTES || response.readInt() != CORRELATION_ID) {
      return Optional.of("it is not a Kafka listener");
    }
    return Optional.empty();
  }
}
