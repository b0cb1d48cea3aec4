package io.milena.recorded;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import org.apache.kafka.common.protocol.ApiKeys;

/**
 * A client request and the response to it. In a file, an exchange takes two lines:
 *
 * <pre>
 * CONNECTION API VERSION FRAME     the frame in base64, without its size field
 * RESPONSE                         the comparable parts, as JSON
 * </pre>
 *
 * Lines that begin with # describe the origin of the recording.
 *
 * @param connection the client connection, numbered from 1
 * @param frame the request header and body, as received
 * @param response the response, as reduced by {@link ComparableResponse}
 */
public record Exchange(int connection, ApiKeys api, int version, byte[] frame, JsonNode response) {

  private static final ObjectMapper JSON = new ObjectMapper();

  /** Reads the exchanges of a recording, in request order. */
  public static List<Exchange> read(Path file) throws IOException {
    List<Exchange> exchanges = new ArrayList<>();
    List<String> lines =
        Files.readAllLines(file).stream().filter(line -> !line.startsWith("#")).toList();
    for (int i = 0; i < lines.size(); i += 2) {
      String[] request = lines.get(i).split(" ");
      exchanges.add(
          new Exchange(
              Integer.parseInt(request[0]),
              ApiKeys.valueOf(request[1]),
              Integer.parseInt(request[2]),
              Base64.getDecoder().decode(request[3]),
              JSON.readTree(lines.get(i + 1))));
    }
    return exchanges;
  }

  /** Returns this exchange in the two-line format that {@link #read} parses. */
  public String lines() throws JsonProcessingException {
    return "%d %s %d %s%n%s%n"
        .formatted(
            connection,
            api,
            version,
            Base64.getEncoder().withoutPadding().encodeToString(frame),
            JSON.writeValueAsString(response));
  }

  @Override
  public String toString() {
    return api + " v" + version;
  }
}
