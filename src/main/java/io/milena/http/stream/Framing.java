package io.milena.http.stream;

import io.milena.http.view.RecordJson;
import java.io.ByteArrayOutputStream;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.function.Supplier;

/** How records follow each other on the wire. */
enum Framing {
  /** Server-Sent Events: each with the position after it as its id. */
  SSE("text/event-stream", ":\n\n", "event:error\ndata:%s\n\n") {
    // An id without data is no event, yet browsers keep it: one whose connection breaks before the
    // first event comes again with it.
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
  /** A line a record. An empty line now and then says that the stream lives. */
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
   * What a client wants most; of what it wants as much, SSE if it names it.
   *
   * @param accept value of the header: RFC 9110, section 12.5.1
   */
  static Framing accepted(String accept) {
    double sse = quality(accept, SSE.mediaType, "text/*", "*/*");
    double ndjson = quality(accept, NDJSON.mediaType, "application/*", "*/*");
    boolean isNamed = quality(accept, SSE.mediaType) > 0;
    return sse > ndjson || (sse == ndjson && isNamed) ? SSE : NDJSON;
  }

  /** From 0 to 1, by the first of the ranges that is there. */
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

  /** What is sent when there is nothing to send. */
  String keepAlive() {
    return keepAlive;
  }

  /** What is sent last where there is an error. */
  String error(String json) {
    return error.formatted(json);
  }

  /**
   * Adds what comes before all records.
   *
   * @param positions whether they are wanted where the format has no place of its own for them
   */
  abstract void begin(ByteArrayOutputStream out, boolean positions, Supplier<String> position);

  abstract void add(ByteArrayOutputStream out, byte[] json, Supplier<String> position);
}
