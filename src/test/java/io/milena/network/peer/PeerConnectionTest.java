package io.milena.network.peer;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.milena.network.handler.PrivateApi;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.nio.ByteBuffer;
import java.util.Random;
import java.util.concurrent.FutureTask;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests the client against a socket that the test controls. */
class PeerConnectionTest {
  private static final int TIMEOUT_MS = 60_000;
  private static final int EMPTY_REQUEST_BYTES = Integer.BYTES + PrivateApi.HEADER_BYTES;

  private BlockingPeerConnection connection;
  private Socket node;

  @BeforeEach
  void connect() throws IOException {
    try (ServerSocket listener = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      connection =
          PrivateClient.ANONYMOUS.connect(
              (InetSocketAddress) listener.getLocalSocketAddress(), TIMEOUT_MS);
      node = listener.accept();
    }
  }

  @AfterEach
  void close() throws IOException {
    connection.close();
    node.close();
  }

  @Test
  void carriesSuccessiveResponsesOfAnySize() throws Exception {
    for (int size : new int[] {0, 100, 20_000, 3 << 20, 1}) {
      byte[] body = new byte[size];
      new Random(size).nextBytes(body);
      FutureTask<ByteBuffer> response = startCall();
      int correlationId = awaitRequest();
      node.getOutputStream()
          .write(
              ByteBuffer.allocate(8 + size)
                  .putInt(4 + size)
                  .putInt(correlationId)
                  .put(body)
                  .array());
      assertThat(response.get().array()).isEqualTo(body);
    }
  }

  @ParameterizedTest
  @CsvSource({
    "4, 5, unexpected correlation ID 5",
    "3, 0, a response of only 3 bytes",
    "-1, 0, a frame of -1 bytes",
    "16777217, 0, a frame of 16777217 bytes"
  })
  void invalidResponseClosesConnection(int sizeBytes, int correlationId, String message)
      throws Exception {
    FutureTask<ByteBuffer> response = startCall();
    awaitRequest();
    node.getOutputStream()
        .write(ByteBuffer.allocate(8).putInt(sizeBytes).putInt(correlationId).array());
    assertThatThrownBy(response::get).hasMessageContaining(message);
    assertThat(node.getInputStream().read()).isEqualTo(-1);
  }

  @Test
  void deadlineEndsWriteToNodeThatDoesNotRead() {
    assertThatThrownBy(() -> call(ByteBuffer.allocate(32 << 20), 100))
        .isInstanceOf(SocketTimeoutException.class);
  }

  @Test
  void closingFailsRequestInFlight() throws Exception {
    FutureTask<ByteBuffer> response = startCall();
    awaitRequest();
    connection.close();
    assertThatThrownBy(response::get).hasMessageContaining("closed on this side");
  }

  private FutureTask<ByteBuffer> startCall() {
    FutureTask<ByteBuffer> response =
        new FutureTask<>(() -> call(ByteBuffer.allocate(0), TIMEOUT_MS));
    Thread.ofVirtual().start(response);
    return response;
  }

  private ByteBuffer call(ByteBuffer body, int timeoutMs) throws IOException {
    return connection.call(
        PrivateApi.KEY_MIN, (short) 0, body, BlockingPeerConnection.deadlineIn(timeoutMs));
  }

  /** Returns the correlation ID of the next request. */
  private int awaitRequest() throws IOException {
    return ByteBuffer.wrap(node.getInputStream().readNBytes(EMPTY_REQUEST_BYTES))
        .getInt(EMPTY_REQUEST_BYTES - Integer.BYTES);
  }
}
