package io.milena.http.port;

import akka.event.LoggingAdapter;
import akka.http.ParsingErrorHandler;
import akka.http.javadsl.model.HttpResponse;
import akka.http.scaladsl.model.ErrorInfo;
import akka.http.scaladsl.model.StatusCode;
import akka.http.scaladsl.settings.ServerSettings;
import io.milena.http.Answers;
import io.milena.http.HttpFailure;

/**
 * Answers what Akka HTTP cannot read as a request, in the shape of all other errors. Akka makes it,
 * as {@code akka.http.server.parsing.error-handler} names it.
 */
public final class ParsingErrors extends ParsingErrorHandler {

  @Override
  public HttpResponse handle(
      StatusCode status, ErrorInfo error, LoggingAdapter log, ServerSettings settings) {
    return Answers.error(new HttpFailure(status.intValue(), status.intValue(), error.summary()));
  }
}
