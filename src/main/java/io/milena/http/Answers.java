package io.milena.http;

import akka.http.javadsl.model.ContentType;
import akka.http.javadsl.model.ContentTypes;
import akka.http.javadsl.model.HttpEntities;
import akka.http.javadsl.model.HttpResponse;
import akka.http.javadsl.model.headers.Connection;
import akka.http.javadsl.model.headers.RawHeader;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.core.json.JsonWriteFeature;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.json.JsonMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.nio.charset.StandardCharsets;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/** Answers, and the JSON they are made of. */
public final class Answers {

  /** Reads and writes every JSON of the port. */
  public static final ObjectMapper JSON =
      JsonMapper.builder().enable(JsonWriteFeature.COMBINE_UNICODE_SURROGATES_IN_UTF8).build();

  private Answers() {}

  public static ObjectNode object() {
    return JSON.createObjectNode();
  }

  /** {@code application/json} with a status. */
  public static HttpResponse json(int status, JsonNode body) {
    return json(status, ContentTypes.APPLICATION_JSON, body);
  }

  /** JSON under a content type of its own. */
  public static HttpResponse json(int status, ContentType type, JsonNode body) {
    return HttpResponse.create()
        .withStatus(status)
        .withEntity(HttpEntities.create(type, bytes(body)));
  }

  /** A JSON value as UTF-8. */
  public static byte[] bytes(JsonNode body) {
    try {
      return JSON.writeValueAsBytes(body);
    } catch (JsonProcessingException impossible) {
      throw new IllegalStateException(impossible);
    }
  }

  /** A line of text. */
  public static HttpResponse text(int status, String line) {
    return HttpResponse.create()
        .withStatus(status)
        .withEntity(
            HttpEntities.create(
                ContentTypes.TEXT_PLAIN_UTF8, (line + "\n").getBytes(StandardCharsets.UTF_8)));
  }

  /** What an error says, in the shape of the REST Proxy APIs. */
  public static ObjectNode object(HttpFailure failure) {
    return object().put("error_code", failure.code()).put("message", failure.getMessage());
  }

  /** An error, in the shape of the REST Proxy APIs. */
  public static HttpResponse error(HttpFailure failure) {
    return error(failure, ContentTypes.APPLICATION_JSON);
  }

  /** The same under a content type of its own. */
  public static HttpResponse error(HttpFailure failure, ContentType type) {
    HttpResponse response = json(failure.status(), type, object(failure));
    return failure.retryAfterSeconds() > 0
        ? response.addHeader(
            RawHeader.create("Retry-After", Long.toString(failure.retryAfterSeconds())))
        : response;
  }

  /** The same answer, after which its connection is closed; as it is where that is so anyway. */
  public static HttpResponse last(HttpResponse response) {
    return response.status().intValue() == 101
            || EndlessAnswer.of(response).isPresent()
            || response.getHeader("Connection").isPresent()
        ? response
        : response.addHeader(Connection.create("close"));
  }

  public static CompletionStage<HttpResponse> now(HttpResponse response) {
    return CompletableFuture.completedFuture(response);
  }
}
