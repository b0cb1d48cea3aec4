package io.milena.http.transport;

import static io.milena.http.transport.RequestFraming.HEAD_BYTES_MAX;
import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;

import akka.util.ByteString;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** MalformedRequestsTest has the inputs on which Akka HTTP's own parser goes wrong. */
class RequestFramingTest {

  private static final String GET = "GET / HTTP/1.1\r\nHost: a\r\n\r\n";
  private static final String POST = "POST / HTTP/1.1\r\n";
  private static final String CHUNKED = POST + "transfer-encoding: Chunked\r\n\r\n";
  private static final List<String> REQUESTS =
      List.of(
          GET,
          POST + "Content-Length: 4\r\nCONTENT-LENGTH: 04\r\n\r\n\0\r\n\n",
          CHUNKED + "A;b=\"c\"\r\n\0\n34567890\r\n00\r\nD: e\r\n\r\n",
          "GET / HTTP/1.0\nConnection: keep-alive\n\n");

  private final RequestFraming framing = new RequestFraming();

  /** Adds the input in reads of a size, and returns the pieces, followed by any error's status. */
  private List<String> frame(String input, int readBytes) {
    List<ByteString> pieces = new ArrayList<>();
    List<String> error = List.of();
    try {
      for (int at = 0; at < input.length(); at += readBytes) {
        framing.add(
            input.substring(at, Math.min(input.length(), at + readBytes)).getBytes(ISO_8859_1));
        for (ByteString piece = framing.next(); piece.nonEmpty(); piece = framing.next()) {
          pieces.add(piece);
        }
      }
    } catch (FramingException invalid) {
      error = List.of(Integer.toString(invalid.status()));
    }
    // Decoding only now shows that later input has not overwritten a piece.
    List<String> result = new ArrayList<>();
    pieces.forEach(piece -> result.add(piece.decodeString(ISO_8859_1)));
    result.addAll(error);
    return result;
  }

  @Test
  void releasesOneRequestAtATime() {
    assertThat(frame(String.join("", REQUESTS), 1_000)).isEqualTo(REQUESTS);
  }

  @Test
  void resultDoesNotDependOnTheSizeOfReads() {
    String all = String.join("", REQUESTS);
    for (int readBytes = 1; readBytes < all.length(); readBytes++) {
      List<String> pieces = frame(all, readBytes);
      assertThat(String.join("", pieces)).isEqualTo(all);
      assertThat(pieces).startsWith(GET).endsWith(REQUESTS.getLast());
      assertThat(framing.bufferBytes()).isZero();
    }
  }

  @Test
  void incompleteHeadDoesNotRetainTheReadThatContainedIt() {
    frame(GET.repeat(100) + "GET", 10_000);
    assertThat(framing.bufferBytes()).isEqualTo(3);
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 1_000, 100_000})
  void limitsTheSizeOfAHead(int readBytes) {
    String largest = POST + "A: " + "b".repeat(HEAD_BYTES_MAX - POST.length() - 7) + "\r\n\r\n";
    assertThat(frame(largest + "P" + largest, readBytes)).containsExactly(largest, "431");
  }

  @Test
  void limitsTheRequestLine() {
    assertThat(frame("a".repeat(HEAD_BYTES_MAX + 1), 1_000)).containsExactly("414");
  }

  @Test
  void limitsTheTrailer() {
    assertThat(frame(CHUNKED + "0\r\nA: " + "b".repeat(HEAD_BYTES_MAX), 1_000))
        .containsExactly(CHUNKED + "0\r\n", "431");
  }

  @Test
  void limitsTheSizeLineOfAChunk() {
    assertThat(frame(CHUNKED + "0".repeat(300), 1_000)).containsExactly(CHUNKED, "400");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "\26\3\1",
        "\r\n",
        "GET /\r\n",
        "GET  / HTTP/1.1\r\n",
        POST + "A: b\rc",
        POST + "A: \0",
        POST + ": b\r\n",
        POST + "A\r\n",
        POST + "Content-Length: +1\r\n",
        POST + "Content-Length: 1, 1\r\n",
        POST + "Content-Length: 1\r\nContent-Length: 2\r\n",
        POST + "Content-Length: 0\r\nTransfer-Encoding: chunked\r\n",
        POST + "Transfer-Encoding: chunked\r\nTransfer-Encoding: chunked\r\n",
        POST + "Transfer-Encoding: gzip, chunked\r\n",
        "POST / HTTP/1.0\r\nTransfer-Encoding: chunked\r\n"
      })
  void releasesNothingOfAnInvalidHead(String head) {
    assertThat(frame(GET + head, 1_000)).containsExactly(GET, "400");
  }

  @ParameterizedTest
  @ValueSource(strings = {"GET / HTTP/1.0\n\n", POST + "Connection: a, Close\r\n\r\n"})
  void releasesNothingAfterARequestThatCloses(String last) {
    assertThat(frame(last + GET, 1_000)).containsExactly(last, "400");
  }

  @Test
  void rejectsAChunkThatIsLongerThanItsSize() {
    assertThat(frame(CHUNKED + "1\r\nab\r\n", 1_000)).containsExactly(CHUNKED + "1\r\na", "400");
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 7, 16_384, 1_000_000})
  void splitsALargeChunk(int readBytes) {
    String data = "0123456789".repeat(5_000);
    String input = CHUNKED + "1\r\na\r\nc350;b\r\n" + data + "\r\n0\r\n\r\n" + GET;

    String released = String.join("", frame(input, readBytes));

    assertThat(released).startsWith(CHUNKED).endsWith("\r\n0\r\n\r\n" + GET);
    String[] lines = released.substring(CHUNKED.length()).split("\r\n", -1);
    StringBuilder body = new StringBuilder();
    for (int i = 0; !lines[i].equals("0"); i += 2) {
      assertThat(Integer.parseInt(lines[i], 16))
          .isEqualTo(lines[i + 1].length())
          .isLessThanOrEqualTo(16_384);
      body.append(lines[i + 1]);
    }
    assertThat(body.toString()).isEqualTo("a" + data);
    assertThat(framing.bufferBytes()).isZero();
  }

  @Test
  void rejectsALargeChunkThatIsLongerThanItsSize() {
    assertThat(frame(CHUNKED + "8000\r\n" + "a".repeat(0x8001) + "\r\n", 1_000)).endsWith("400");
  }

  @Test
  void releasesAnyBytesAfterAnUpgrade() throws Exception {
    framing.add((GET + "\0\1").getBytes(ISO_8859_1));
    assertThat(framing.next().utf8String()).isEqualTo(GET);
    framing.upgrade();
    assertThat(frame("\2", 1)).containsExactly("\0\1\2");
  }
}
