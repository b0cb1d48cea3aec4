package io.milena.http.stream;

import akka.NotUsed;
import akka.http.javadsl.model.AttributeKeys;
import akka.http.javadsl.model.ContentType;
import akka.http.javadsl.model.ContentTypes;
import akka.http.javadsl.model.HttpEntities;
import akka.http.javadsl.model.HttpProtocols;
import akka.http.javadsl.model.HttpResponse;
import akka.http.javadsl.model.headers.RawHeader;
import akka.http.javadsl.model.ws.Message;
import akka.http.javadsl.model.ws.WebSocketUpgrade;
import akka.stream.KillSwitches;
import akka.stream.javadsl.Flow;
import akka.stream.javadsl.Keep;
import akka.stream.javadsl.Sink;
import akka.stream.javadsl.Source;
import akka.util.ByteString;
import io.milena.http.Endpoint;
import io.milena.http.Exchange;
import io.milena.http.HttpFailure;
import io.milena.http.HttpNode;
import io.milena.http.StreamFailures;
import io.milena.http.StreamingResponse;
import io.milena.http.group.GroupMembers;
import io.milena.http.schema.RecordDecoder;
import io.milena.http.transport.HttpSocket;
import io.milena.http.view.RecordJson;
import io.milena.security.PluginAuthorizer;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Supplier;

/**
 * Serves {@code GET /stream}, which streams topics as Server-Sent Events, NDJSON, CSV or WebSocket
 * messages, as requested by the client.
 */
public final class StreamEndpoints {

  private final StreamContext context;
  private final StreamPlanner planner;

  /**
   * Creates the endpoints.
   *
   * @param feeds provides the partitions to read
   * @param executor wakes streams whose topics change
   */
  public StreamEndpoints(
      HttpNode node, Feeds feeds, GroupMembers members, RecordDecoder decoder, Executor executor) {
    this.context =
        new StreamContext(
            node,
            feeds,
            new TopicWatch(
                node.metadata(),
                node.authorizer() instanceof PluginAuthorizer,
                executor,
                node.clock()),
            members,
            new AtomicInteger(),
            new LongAdder());
    this.planner = new StreamPlanner(context, decoder);
  }

  /** Returns the endpoints. */
  public List<Endpoint> endpoints() {
    return List.of(new Endpoint("GET", "/stream", this::stream).streaming());
  }

  /** Returns the number of open streams. */
  public int open() {
    return context.open().get();
  }

  /** Returns the number of records sent. */
  public long records() {
    return context.records().sum();
  }

  private CompletionStage<HttpResponse> stream(Exchange exchange) {
    return planner.plan(exchange).thenApply(plan -> stream(exchange, plan));
  }

  private HttpResponse stream(Exchange exchange, StreamPlan plan) {

    boolean positions = exchange.queryFlag("positions", false);
    Optional<WebSocketUpgrade> upgrade =
        exchange.request().getAttribute(AttributeKeys.webSocketUpgrade);
    if (upgrade.isPresent()) {
      RecordJson json = RecordJson.of(exchange, positions);
      HttpSocket socket = exchange.socket();
      Source<Message, NotUsed> messages =
          Source.fromGraph(
                  new RecordSource<>(context, plan, socket, () -> new MessageEncoder(json, socket)))
              .mapConcat(each -> each);
      return StreamFailures.closeOnFailure(exchange, upgrade.get(), untilDisconnect(messages));
    }
    ContentType type;
    Supplier<Encoder<ByteString>> encoder;
    if (exchange.query("as").orElse("").equals("csv")) {
      if (plan.follow() || positions || exchange.query("truncate").isPresent()) {
        throw HttpFailure.badRequest(
            "as=csv requires follow=false, and supports neither positions nor truncate");
      }
      type = ContentTypes.parse(CsvEncoder.MEDIA_TYPE);
      encoder = CsvEncoder.of(exchange);
    } else {
      Framing framing = framing(exchange);
      // An SSE event already has its position as its ID.
      RecordJson json = RecordJson.of(exchange, positions && framing == Framing.NDJSON);
      type = ContentTypes.parse(framing.mediaType());
      encoder = () -> new TextEncoder(framing, json);
    }
    if (plan.follow()) {
      exchange.socket().streaming();
    }
    Source<ByteString, NotUsed> records =
        Source.fromGraph(new RecordSource<>(context, plan, exchange.socket(), encoder));
    // A stream with a limit is a regular response, so its connection can be reused.
    boolean isStreaming = plan.follow() && plan.limit().isEmpty() && speaksChunks(exchange);
    HttpResponse response =
        isStreaming
            ? StreamingResponse.response(type, records)
            : HttpResponse.create().withEntity(HttpEntities.createChunked(type, records));
    return response
        .addHeader(RawHeader.create("Cache-Control", "no-store"))
        .addHeader(RawHeader.create("X-Accel-Buffering", "no"));
  }

  /**
   * Reads and discards the client's messages, even after everything is sent, because Akka HTTP only
   * sees the Close frame after the messages that precede it.
   */
  private static Flow<Message, Message, NotUsed> untilDisconnect(
      Source<Message, NotUsed> messages) {
    return Flow.fromSinkAndSourceMat(
        Sink.<Message>ignore(),
        messages.viaMat(KillSwitches.single(), Keep.right()),
        (disconnected, sending) -> {
          disconnected.whenComplete((_, _) -> sending.shutdown());
          return NotUsed.getInstance();
        });
  }

  private static boolean speaksChunks(Exchange exchange) {
    return exchange.request().protocol().equals(HttpProtocols.HTTP_1_1);
  }

  private static Framing framing(Exchange exchange) {
    String wanted = exchange.query("as").orElse("");
    return switch (wanted) {
      case "sse" -> Framing.SSE;
      case "ndjson" -> Framing.NDJSON;
      case "" -> Framing.accepted(exchange.header("Accept").orElse("*/*"));
      default -> throw HttpFailure.badRequest("as must be sse, ndjson or csv");
    };
  }
}
