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

/** Factory methods for HTTP responses and their JSON bodies. */
public final class Responses {

  /** The object mapper for all JSON of the HTTP port. */
  public static final ObjectMapper JSON =
      JsonMapper.builder().enable(JsonWriteFeature.COMBINE_UNICODE_SURROGATES_IN_UTF8).build();

  private Responses() {}

  public static ObjectNode object() {
    return JSON.createObjectNode();
  }

  /** Returns an {@code application/json} response. */
  public static HttpResponse json(int status, JsonNode body) {
    return json(status, ContentTypes.APPLICATION_JSON, body);
  }

  /** Returns a JSON response with the given content type. */
  public static HttpResponse json(int status, ContentType type, JsonNode body) {
    return HttpResponse.create()
        .withStatus(status)
        .withEntity(HttpEntities.create(type, bytes(body)));
  }

  /** Serializes a JSON value as UTF-8. */
  public static byte[] bytes(JsonNode body) {
    try {
      return JSON.writeValueAsBytes(body);
    } catch (JsonProcessingException impossible) {
      throw new IllegalStateException(impossible);
    }
  }

  /** Returns a response with one line of plain text. */
  public static HttpResponse text(int status, String line) {
    return HttpResponse.create()
        .withStatus(status)
        .withEntity(
            HttpEntities.create(
                ContentTypes.TEXT_PLAIN_UTF8, (line + "\n").getBytes(StandardCharsets.UTF_8)));
  }

  /** Returns the JSON of an error in the REST Proxy format. */
  public static ObjectNode object(HttpFailure failure) {
    return object().put("error_code", failure.code()).put("message", failure.getMessage());
  }

  /** Returns an error response in the REST Proxy format. */
  public static HttpResponse error(HttpFailure failure) {
    return error(failure, ContentTypes.APPLICATION_JSON);
  }

  /** Returns an error response with the given content type. */
  public static HttpResponse error(HttpFailure failure, ContentType type) {
    HttpResponse response = json(failure.status(), type, object(failure));
    return failure.retryAfterSeconds() > 0
        ? response.addHeader(
            RawHeader.create("Retry-After", Long.toString(failure.retryAfterSeconds())))
        : response;
  }

  /** Adds {@code Connection: close}, unless the response already controls the connection. */
  public static HttpResponse closing(HttpResponse response) {
    return response.status().intValue() == 101
            || StreamingResponse.of(response).isPresent()
            || response.getHeader("Connection").isPresent()
        ? response
        : response.addHeader(Connection.create("close"));
  }

  public static CompletionStage<HttpResponse> now(HttpResponse response) {
    return CompletableFuture.completedFuture(response);
  }
}
