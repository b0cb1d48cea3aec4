package io.milena.http;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;

import io.milena.LogCapture;
import io.milena.node.TestNode;
import java.io.DataInputStream;
import java.io.IOException;
import java.net.Socket;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.admin.NewTopic;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Isolated;

/** Responses that fail after their status has been sent. */
@Isolated
class StreamFailuresTest {
  /** The session timeout exceeds the coordinator's limit, so the join is rejected. */
  private static final String REJECTED = "/stream?topics=t&group=g&session.timeout.ms=70000";

  private static final String REASON = "group g: The session timeout is not within the range";

  /** Akka logs asynchronously, so the log is complete only when the node has stopped. */
  @Test
  void clientLearnsOfTheFailureAndNoErrorIsLogged(@TempDir Path data) throws Exception {
    var settings = Map.of("milena.http", "127.0.0.1:0", "group.max.session.timeout.ms", "60000");
    try (LogCapture errors = LogCapture.ofErrors()) {
      try (TestNode node = TestNode.start(data, settings);
          var admin = node.admin();
          HttpClients http = new HttpClients(node.http())) {
        TestNode.createTopics(admin, List.of(node), List.of(new NewTopic("t", 1, (short) 1)));
        sendInvalidFrames(http);
        joinWithoutSuccess(http);
      }
      assertThat(errors.messages()).isEmpty();
    }
  }

  private static void joinWithoutSuccess(HttpClients http) throws Exception {
    for (String form : List.of("", "&limit=1&as=sse", "&follow=false", "&follow=false&as=csv")) {
      assertThat(http.bytes(http.request(REJECTED + form)).body()).asString().contains(REASON);
    }
    assertThat(closingFrame(http, REJECTED, "")).contains(REASON);
  }

  /** The frames are a Close with an error, invalid UTF-8, and a reserved opcode. */
  private static void sendInvalidFrames(HttpClients http) throws IOException {
    for (String path : List.of("/produce?topic=t", "/stream?topics=t")) {
      for (String frame :
          List.of("\210\202\0\0\0\0\3\363", "\201\201\0\0\0\0\377", "\203\200\0\0\0\0")) {
        assertThat(closingFrame(http, path, frame)).isNotEmpty();
      }
    }
  }

  /** Opens a WebSocket, sends a frame, and returns the payload of the node's Close frame. */
  private static String closingFrame(HttpClients http, String path, String frame)
      throws IOException {
    try (Socket socket = http.raw()) {
      HttpClients.write(
          socket,
          """
          GET %s HTTP/1.1\r
          Host: localhost\r
          Connection: Upgrade\r
          Upgrade: websocket\r
          Sec-WebSocket-Key: AAAAAAAAAAAAAAAAAAAAAA==\r
          Sec-WebSocket-Version: 13\r
          \r
          %s\
          """
              .formatted(path, frame));
      var in = new DataInputStream(socket.getInputStream());
      while (in.readUnsignedByte() != 0x88) {
        // The head of the response is ASCII, so this byte begins the Close frame.
      }
      return new String(in.readNBytes(in.readUnsignedByte()), ISO_8859_1);
    }
  }
}
