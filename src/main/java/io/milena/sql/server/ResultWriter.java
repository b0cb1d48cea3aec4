package io.milena.sql.server;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;
import static java.util.stream.Collectors.joining;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.sun.net.httpserver.HttpExchange;
import io.milena.sql.engine.RowSink;
import io.milena.sql.format.JsonStyle;
import io.milena.sql.format.JsonValues;
import io.milena.sql.model.Column;
import io.milena.sql.model.Names;
import java.io.BufferedWriter;
import java.io.IOException;
import java.io.OutputStreamWriter;
import java.io.Writer;
import java.net.HttpURLConnection;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Streams the result of a query as an HTTP response. The status is sent with the header. */
final class ResultWriter implements RowSink {

  /** The response formats of ksqlDB. Each has one JSON value per line. */
  enum Protocol {
    /** An array of messages, from {@code /query}. */
    MESSAGES("application/json"),
    /** A header and then each row as an array, from {@code /query-stream}. */
    DELIMITED("application/vnd.ksqlapi.delimited.v1"),
    /** The lines of {@link #DELIMITED} in an array. */
    ARRAY("application/json");

    final String contentType;

    Protocol(String contentType) {
      this.contentType = contentType;
    }
  }

  private final HttpExchange exchange;
  private final Protocol protocol;
  private List<Column> columns = List.of();
  private @Nullable Writer out;
  private boolean hasUnsentLines;
  private boolean isFirst = true;

  ResultWriter(HttpExchange exchange, Protocol protocol) {
    this.exchange = exchange;
    this.protocol = protocol;
  }

  boolean hasStarted() {
    return out != null;
  }

  @Override
  public void header(String queryId, List<Column> columns, boolean isUnbounded) throws IOException {
    this.columns = columns;
    exchange.getResponseHeaders().set("Content-Type", protocol.contentType);
    exchange.sendResponseHeaders(HttpURLConnection.HTTP_OK, 0);
    out = new BufferedWriter(new OutputStreamWriter(exchange.getResponseBody(), UTF_8));
    ObjectNode header = object().put("queryId", queryId);
    columns.stream().map(Column::name).forEach(header.putArray("columnNames")::add);
    columns.stream()
        .map(column -> column.type().toString())
        .forEach(header.putArray("columnTypes")::add);
    if (protocol == Protocol.MESSAGES) {
      header
          .put("unbounded", isUnbounded)
          .put(
              "schema",
              columns.stream()
                  .map(column -> Names.quote(column.name()) + " " + column.type())
                  .collect(joining(", ")));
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
  public void warning(String message) throws IOException {
    if (protocol == Protocol.MESSAGES) {
      write(object().put("warning", message));
    }
  }

  /** Only a write reveals that the client has left, so an idle query sends white space. */
  @Override
  public void flush() throws IOException {
    Writer writer = requireNonNull(out);
    if (!hasUnsentLines) {
      writer.write(protocol == Protocol.MESSAGES ? '\n' : ' ');
    }
    writer.flush();
    hasUnsentLines = false;
  }

  /** Ends the response, with an error if the query has failed. */
  void finish(@Nullable ObjectNode error) throws IOException {
    try (Writer writer = requireNonNull(out)) {
      if (protocol == Protocol.MESSAGES) {
        writer.write(
            (error == null
                    ? object().put("finalMessage", "Query Completed")
                    : object().set("errorMessage", error))
                + "]\n");
        return;
      }
      if (error != null) {
        write(error);
      }
      writer.write(protocol == Protocol.ARRAY ? "]\n" : "");
    }
  }

  private void write(JsonNode value) throws IOException {
    String before =
        protocol == Protocol.DELIMITED ? "" : isFirst ? "[" : protocol == Protocol.ARRAY ? "," : "";
    requireNonNull(out)
        .write(before + JsonValues.toText(value) + (protocol == Protocol.MESSAGES ? ",\n" : "\n"));
    isFirst = false;
    hasUnsentLines = true;
  }

  private static ObjectNode object() {
    return JsonNodeFactory.instance.objectNode();
  }
}
