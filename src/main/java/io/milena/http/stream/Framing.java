package io.milena.http.stream;

import io.milena.http.view.RecordJson;
import java.io.ByteArrayOutputStream;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.function.Supplier;

/** The formats that delimit records in a text stream. */
enum Framing {
  /** Server-Sent Events. Each event's ID is the position after its record. */
  SSE("text/event-stream", ":\n\n", "event:error\ndata:%s\n\n") {
    // An ID without data dispatches no event, but browsers remember it, so they can resume even if
    // the connection breaks before the first event.
    @Override
    void begin(ByteArrayOutputStream out, boolean positions, Supplier<String> position) {
      out.writeBytes(("id:" + position.get() + "\n\n").getBytes(StandardCharsets.UTF_8));
    }

    @Override
    void add(ByteArrayOutputStream out, byte[] json, Supplier<String> position) {
      out.writeBytes(("id:" + position.get() + "\ndata:").getBytes(StandardCharsets.UTF_8));
      out.writeBytes(json);
      out.writeBytes(END_OF_EVENT);
    }
  },
  /** One line per record, with empty lines as keep-alives. */
  NDJSON("application/x-ndjson", "\n", "%s\n") {
    @Override
    void begin(ByteArrayOutputStream out, boolean positions, Supplier<String> position) {
      if (positions) {
        out.writeBytes(RecordJson.position(position.get()));
        out.write('\n');
      }
    }

    @Override
    void add(ByteArrayOutputStream out, byte[] json, Supplier<String> position) {
      out.writeBytes(json);
      out.write('\n');
    }
  };

  private static final byte[] END_OF_EVENT = {'\n', '\n'};

  private final String mediaType;
  private final String keepAlive;
  private final String error;

  Framing(String mediaType, String keepAlive, String error) {
    this.mediaType = mediaType;
    this.keepAlive = keepAlive;
    this.error = error;
  }

  /**
   * Returns the client's preferred format. A tie selects SSE only if it is listed explicitly.
   *
   * @param accept the value of the Accept header (RFC 9110, section 12.5.1)
   */
  static Framing accepted(String accept) {
    double sse = quality(accept, SSE.mediaType, "text/*", "*/*");
    double ndjson = quality(accept, NDJSON.mediaType, "application/*", "*/*");
    boolean isNamed = quality(accept, SSE.mediaType) > 0;
    return sse > ndjson || (sse == ndjson && isNamed) ? SSE : NDJSON;
  }

  /** Returns the quality, from 0 to 1, of the first of the media ranges that the header lists. */
  private static double quality(String accept, String... ranges) {
    for (String range : ranges) {
      for (String element : accept.split(",")) {
        String[] parts = element.split(";");
        if (parts[0].trim().equalsIgnoreCase(range)) {
          return Arrays.stream(parts)
              .map(String::trim)
              .filter(parameter -> parameter.matches("[qQ]=[01](\\.\\d{0,3})?"))
              .mapToDouble(parameter -> Double.parseDouble(parameter.substring(2)))
              .findFirst()
              .orElse(1);
        }
      }
    }
    return 0;
  }

  String mediaType() {
    return mediaType;
  }

  /** Returns the text to send on an idle stream. */
  String keepAlive() {
    return keepAlive;
  }

  /** Returns the final text of a stream that ends with an error. */
  String error(String json) {
    return error.formatted(json);
  }

  /**
   * Adds the preamble.
   *
   * @param positions whether to write positions in a format that does not always include them
   */
  abstract void begin(ByteArrayOutputStream out, boolean positions, Supplier<String> position);

  abstract void add(ByteArrayOutputStream out, byte[] json, Supplier<String> position);
}
