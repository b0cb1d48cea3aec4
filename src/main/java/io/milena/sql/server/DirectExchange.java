package io.milena.sql.server;

import com.sun.net.httpserver.HttpExchange;
import io.milena.sql.http.SqlEndpoints;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.util.Objects;

/** A request that has arrived at the server's own port. */
record DirectExchange(HttpExchange http) implements Exchange {

  @Override
  public String resource() {
    return http.getRequestMethod() + " " + http.getRequestURI().getPath();
  }

  @Override
  public String accept() {
    return Objects.requireNonNullElse(http.getRequestHeaders().getFirst("Accept"), "");
  }

  @Override
  public InputStream body() {
    return http.getRequestBody();
  }

  @Override
  public boolean detectsDisconnectWithoutData() {
    return false;
  }

  @Override
  public OutputStream respond(int status, boolean isDelimited) throws IOException {
    http.getResponseHeaders()
        .set("Content-Type", isDelimited ? SqlEndpoints.DELIMITED : "application/json");
    http.sendResponseHeaders(status, 0);
    return http.getResponseBody();
  }
}
