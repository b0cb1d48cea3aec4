package io.milena.sql.server;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;
import static java.util.stream.Collectors.joining;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.milena.sql.engine.RowSink;
import io.milena.sql.format.JsonStyle;
import io.milena.sql.format.JsonValues;
import io.milena.sql.model.Column;
import io.milena.sql.model.Names;
import java.io.IOException;
import java.io.OutputStream;
import java.net.HttpURLConnection;
import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Streams the result of a query as an HTTP response. The status is sent with the header. */
final class ResultWriter implements RowSink {

  /** The response formats of ksqlDB. Each has one JSON value per line. */
  enum Protocol {
    /** An array of messages, from {@code /query}. */
    MESSAGES,
    /** A header and then each row as an array, from {@code /query-stream}. */
    DELIMITED,
    /** The lines of {@link #DELIMITED} in an array. */
    ARRAY
  }

  /** It is shorter than the idle timeouts of nodes and of common proxies. */
  private static final Duration KEEP_ALIVE_INTERVAL = Duration.ofSeconds(20);

  private final Exchange exchange;
  private final Protocol protocol;
  private List<Column> columns = List.of();
  private @Nullable List<Integer> key;
  private @Nullable OutputStream body;
  private boolean hasUnsentLines;
  private long lastWriteNanos;
  private boolean isFirst = true;

  ResultWriter(Exchange exchange, Protocol protocol) {
    this.exchange = exchange;
    this.protocol = protocol;
  }

  boolean hasStarted() {
    return body != null;
  }

  @Override
  public void updatesBy(List<Integer> key) {
    this.key = key;
  }

  @Override
  public void header(String queryId, List<Column> columns, boolean isUnbounded) throws IOException {
    this.columns = columns;
    body = exchange.respond(HttpURLConnection.HTTP_OK, protocol == Protocol.DELIMITED);
    ObjectNode header = object().put("queryId", queryId);
    columns.stream().map(Column::name).forEach(header.putArray("columnNames")::add);
    columns.stream()
        .map(column -> column.type().withoutZones().toString())
        .forEach(header.putArray("columnTypes")::add);
    if (protocol == Protocol.MESSAGES) {
      header
          .put("unbounded", isUnbounded)
          .put(
              "schema",
              columns.stream()
                  .map(column -> Names.quote(column.name()) + " " + column.type().withoutZones())
                  .collect(joining(", ")));
      if (key != null) {
        key.forEach(header.putArray("keyIndexes")::add);
      }
    }
    write(protocol == Protocol.MESSAGES ? object().set("header", header) : header);
  }

  @Override
  public void row(List<?> values, boolean isTombstone) throws IOException {
    ArrayNode row = JsonNodeFactory.instance.arrayNode();
    for (int i = 0; i < columns.size(); i++) {
      row.add(JsonValues.toJson(values.get(i), columns.get(i).type(), JsonStyle.RESULT));
    }
    if (protocol != Protocol.MESSAGES) {
      write(row);
      return;
    }
    ObjectNode fields = object().set("columns", row);
    write(object().set("row", isTombstone ? fields.put("tombstone", true) : fields));
  }

  /** Clients of {@code /query-stream} treat every object after the header as an error. */
  @Override
  public boolean hasWarnings() {
    return protocol == Protocol.MESSAGES;
  }

  @Override
  public void warning(String message) throws IOException {
    if (hasWarnings()) {
      write(object().put("warning", message));
    }
  }

  /**
   * An idle query sends white space, which detects a disconnect and keeps the connection open.
   * Clients of {@code /query-stream} parse every line, so they get as little as possible.
   */
  @Override
  public void flush() throws IOException {
    if (!hasUnsentLines && protocol == Protocol.MESSAGES) {
      print("\n");
    } else if (!hasUnsentLines
        && (!exchange.detectsDisconnectWithoutData()
            || System.nanoTime() - lastWriteNanos > KEEP_ALIVE_INTERVAL.toNanos())) {
      print(" ");
    }
    requireNonNull(body).flush();
    hasUnsentLines = false;
  }

  /** Ends the response, with an error if the query has failed. */
  void finish(@Nullable ObjectNode error) throws IOException {
    try (var _ = requireNonNull(body)) {
      if (protocol == Protocol.MESSAGES) {
        print(
            (error == null
                    ? object().put("finalMessage", "Query Completed")
                    : object().set("errorMessage", error))
                + "]\n");
        return;
      }
      if (error != null) {
        write(error);
      }
      print(protocol == Protocol.ARRAY ? "]\n" : "");
    }
  }

  private void write(JsonNode value) throws IOException {
    String before =
        protocol == Protocol.DELIMITED ? "" : isFirst ? "[" : protocol == Protocol.ARRAY ? "," : "";
    print(before + JsonValues.toText(value) + (protocol == Protocol.MESSAGES ? ",\n" : "\n"));
    isFirst = false;
    hasUnsentLines = true;
  }

  private void print(String text) throws IOException {
    requireNonNull(body).write(text.getBytes(UTF_8));
    lastWriteNanos = System.nanoTime();
  }

  private static ObjectNode object() {
    return JsonNodeFactory.instance.objectNode();
  }
}
