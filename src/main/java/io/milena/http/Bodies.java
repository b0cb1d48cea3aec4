package io.milena.http;

import akka.http.javadsl.model.HttpEntity;
import akka.http.javadsl.model.MediaType;
import akka.http.javadsl.model.MediaTypes;
import akka.http.javadsl.model.RequestEntity;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.databind.JsonNode;
import io.milena.common.budget.SharedBudget;
import io.milena.common.notation.StrictJson;
import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/**
 * Reads request bodies into memory. The bodies of in-flight requests, and the records and JSON
 * trees parsed from them, share a budget of {@value #BUDGET_BYTES} bytes or half of the heap,
 * whichever is smaller. When it is exhausted, requests fail with 503. Requests that hold more than
 * {@value #SMALL_BYTES} bytes may use only three quarters of it, so that small requests always fit.
 * Beyond these limits, each tenant has its fair share.
 */
public final class Bodies {

  /** The maximum size of a body. */
  public static final int BODY_BYTES_MAX = 16 * 1024 * 1024;

  /** The maximum size of a body that is parsed into a tree. These contain settings, not records. */
  static final int TREE_BODY_BYTES_MAX = 1024 * 1024;

  private static final long SMALL_BYTES = 1024 * 1024;

  /**
   * The memory used per byte of a large body, including its records, until the response is sent.
   */
  private static final int LARGE_BYTES_PER_BYTE = 4;

  /** The maximum memory per byte of JSON in a tree: <code>{"":0}</code> takes about 200 bytes. */
  private static final int TREE_BYTES_PER_BYTE = 30;

  /** The interval within which the upload of a body must make progress. */
  private static final Duration PROGRESS = Duration.ofSeconds(10);

  private final Duration progress;
  private final SharedBudget used;

  /**
   * Creates the reader of request bodies.
   *
   * @param used the heap for bodies. Small ones can use a third more, which is within its reserve.
   */
  public Bodies(SharedBudget used) {
    this(used, PROGRESS);
  }

  Bodies(SharedBudget used, Duration progress) {
    this.used = used;
    this.progress = progress;
  }

  /** One request's share of the memory budget. */
  final class Share {
    private final String tenant;

    /** The size that the request has reported. */
    private long size;

    /** The bytes taken from the budget, which exceed the size while there is a reservation. */
    private long bytes;

    private long reserved;
    private boolean released;

    private Share(Exchange exchange) {
      this.tenant = exchange.client().tenant();
    }

    /**
     * Reserves the memory for a large body up front, so that concurrent bodies that fit succeed. If
     * each grew incrementally, all of them could fail together.
     */
    synchronized void reserve(long bodyBytes) {
      if (bodyBytes > SMALL_BYTES) {
        resize(Math.min(LARGE_BYTES_PER_BYTE * bodyBytes, used.limit()));
        reserved = bytes;
      }
    }

    /**
     * Sets the size of this share.
     *
     * @throws HttpFailure 503 if too little memory is free, 413 if the size can never fit
     */
    synchronized void resize(long wanted) {
      if (released) {
        return; // A late update from an aborted stream.
      }
      if (wanted > (wanted > SMALL_BYTES ? used.limit() : used.limit() / 3 * 4)) {
        throw new HttpFailure(
            413, 413, "the request takes too much memory: send its records in several requests");
      }
      long taken = Math.max(wanted, reserved);
      used.acquire(
          tenant,
          taken - bytes,
          wanted > SMALL_BYTES ? 0 : 1.0 / 3,
          rejection -> new HttpFailure(503, 503, rejection + ": send it again in a second"));
      bytes = taken;
      size = wanted;
    }

    /** Increases the size of this share. */
    synchronized void add(long more) {
      resize(size + more);
    }

    /** Releases this share and ignores later updates. May be called from any thread. */
    synchronized void release() {
      reserved = 0;
      resize(0);
      released = true;
    }
  }

  /**
   * Rejects a body whose content type is not JSON, because web pages can send such bodies to any
   * origin without a CORS preflight. A body without a content type is accepted.
   */
  public static void requireJson(Exchange exchange) {
    RequestEntity entity = exchange.request().entity();
    MediaType type = entity.getContentType().mediaType();
    String name = type.subType();
    if (!name.equals("json")
        && !name.endsWith("+json")
        && !type.equals(MediaTypes.APPLICATION_OCTET_STREAM)
        && !entity.isKnownEmpty()) {
      throw new HttpFailure(415, 415, "Content-Type is %s: send application/json".formatted(type));
    }
  }

  /** Reads a JSON object and validates its fields. An empty body is an empty object. */
  public CompletionStage<JsonNode> json(Exchange exchange) {
    return object(exchange)
        .thenApply(body -> {
          RequestFieldCheck.check(exchange.endpoint(), body);
          return body;
        });
  }

  /** Reads a JSON object without validating its fields, to support clients of other versions. */
  public CompletionStage<JsonNode> object(Exchange exchange) {
    requireJson(exchange);
    return read(exchange, TREE_BODY_BYTES_MAX)
        .thenApply(read -> {
          read.retain((long) TREE_BYTES_PER_BYTE * read.bytes().length);
          JsonNode body = parse(read.bytes());
          if (!body.isObject()) {
            throw HttpFailure.badRequest("the body must be a JSON object");
          }
          return body;
        });
  }

  private static JsonNode parse(byte[] bytes) {
    if (bytes.length == 0) {
      return Responses.object();
    }
    try (JsonParser json = StrictJson.parser(bytes)) {
      JsonNode body = Responses.JSON.readTree(json);
      StrictJson.end(json);
      return body == null ? Responses.object() : body;
    } catch (IOException wrong) {
      throw StrictJson.notJson("the body", wrong);
    }
  }

  /** Returns the memory accounting for a streamed body. */
  public StreamedBody streamed(Exchange exchange) {
    return new StreamedBody(new Share(exchange));
  }

  /**
   * Reads a whole body. A handler must call this before it returns. Dependent stages run inside the
   * connection's stream.
   */
  public CompletionStage<Body> read(Exchange exchange) {
    return read(exchange, BODY_BYTES_MAX);
  }

  /** Like {@link #read(Exchange)}, but fails with 413 above a lower limit. */
  public CompletionStage<Body> read(Exchange exchange, int maxBytes) {
    RequestEntity entity = exchange.request().entity();
    long expected = entity.getContentLengthOption().orElse(0);
    if (expected > maxBytes) {
      throw new HttpFailure(
          413, 413, "the body has %d bytes: the maximum is %d".formatted(expected, maxBytes));
    }
    Share share = new Share(exchange);
    share.reserve(expected);
    CompletableFuture<byte[]> whole;
    if (entity instanceof HttpEntity.Strict strict) {
      share.resize(expected);
      whole = CompletableFuture.completedFuture(strict.getData().toArrayUnsafe());
    } else {
      whole =
          entity
              .getDataBytes()
              .runWith(
                  new BodyCollector((int) expected, maxBytes, progress, share),
                  exchange.materializer());
    }
    // This also covers a body that is still arriving after its request was rejected.
    var _ = exchange.responded().thenCompose(_ -> whole).whenComplete((_, _) -> share.release());
    return whole.thenApply(bytes -> {
      exchange.onBodyRead(bytes);
      return new Body(bytes, share);
    });
  }
}
