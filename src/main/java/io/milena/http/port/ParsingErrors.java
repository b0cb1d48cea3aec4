package io.milena.http.port;

import akka.event.LoggingAdapter;
import akka.http.ParsingErrorHandler;
import akka.http.javadsl.model.HttpResponse;
import akka.http.scaladsl.model.ErrorInfo;
import akka.http.scaladsl.model.StatusCode;
import akka.http.scaladsl.settings.ServerSettings;
import io.milena.http.HttpFailure;
import io.milena.http.Responses;

/**
 * Responds to requests that Akka HTTP cannot parse, in the same format as all other errors. Akka
 * instantiates this class through {@code akka.http.server.parsing.error-handler}.
 */
public final class ParsingErrors extends ParsingErrorHandler {

  @Override
  public HttpResponse handle(
      StatusCode status, ErrorInfo error, LoggingAdapter log, ServerSettings settings) {
    return Responses.error(new HttpFailure(status.intValue(), status.intValue(), error.summary()));
  }
}
