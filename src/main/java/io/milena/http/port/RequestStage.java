package io.milena.http.port;

import akka.http.javadsl.model.HttpProtocols;
import akka.http.javadsl.model.HttpRequest;
import akka.http.javadsl.model.HttpResponse;
import akka.http.javadsl.model.headers.Connection;
import akka.stream.Attributes;
import akka.stream.FlowShape;
import akka.stream.Inlet;
import akka.stream.Materializer;
import akka.stream.Outlet;
import akka.stream.stage.AbstractInHandler;
import akka.stream.stage.AbstractOutHandler;
import akka.stream.stage.AsyncCallback;
import akka.stream.stage.GraphStage;
import akka.stream.stage.GraphStageLogic;
import io.milena.http.StreamingResponse;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.apache.kafka.common.security.auth.KafkaPrincipal;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Handles the requests of one connection sequentially. Handlers run inside the connection's stage
 * and may run their own streams there, such as the one that reads a body. This saves an actor per
 * request and two thread switches for all data.
 */
final class RequestStage extends GraphStage<FlowShape<HttpRequest, HttpResponse>> {

  private static final Logger LOG = LoggerFactory.getLogger(RequestStage.class);

  /** Authenticates a request before it is handled. */
  @FunctionalInterface
  interface Authenticator {
    CompletableFuture<KafkaPrincipal> identify(HttpRequest request);
  }

  /** Handles a request. The returned stage never fails. */
  @FunctionalInterface
  interface Handler {
    /**
     * Handles the request.
     *
     * @param principal the authenticated principal, or the authentication failure
     * @param materializer runs streams inside the connection; valid only until this call returns
     */
    CompletionStage<HttpResponse> handle(
        HttpRequest request,
        CompletableFuture<KafkaPrincipal> principal,
        Materializer materializer);
  }

  /** Takes over the connection for a streaming response. */
  @FunctionalInterface
  interface TakeoverHandler {
    void takeOver(StreamingResponse streaming, HttpResponse response);
  }

  private final Authenticator identifying;
  private final Handler handler;
  private final TakeoverHandler takingOver;
  private final Inlet<HttpRequest> in = Inlet.create("Requests.in");
  private final Outlet<HttpResponse> out = Outlet.create("Requests.out");

  RequestStage(Authenticator identifying, Handler handler, TakeoverHandler takingOver) {
    this.identifying = identifying;
    this.handler = handler;
    this.takingOver = takingOver;
  }

  @Override
  public FlowShape<HttpRequest, HttpResponse> shape() {
    return FlowShape.of(in, out);
  }

  @Override
  public GraphStageLogic createLogic(Attributes attributes) {
    return new Logic();
  }

  private static HttpResponse broken(Throwable failure) {
    LOG.error("Failed to handle an HTTP request", failure);
    return HttpResponse.create().withStatus(500);
  }

  private final class Logic extends GraphStageLogic {

    private @Nullable AsyncCallback<HttpResponse> responses;
    private @Nullable AsyncCallback<Runnable> tasks;
    private boolean handling;
    private boolean takenOver;
    private boolean isHttp10;

    /**
     * Whether a response closes the connection. Akka HTTP still offers the next request, which
     * would be executed without a response.
     */
    private boolean isClosing;

    Logic() {
      super(RequestStage.this.shape());
      setHandler(
          in,
          new AbstractInHandler() {
            @Override
            public void onPush() {
              identify(grab(in));
            }

            @Override
            public void onUpstreamFinish() {
              // After a takeover, cancellation of the response ends the stage. The HTTP layer would
              // treat completion without a response as an error.
              if (!handling && !takenOver) {
                completeStage();
              }
            }
          });
      setHandler(
          out,
          new AbstractOutHandler() {
            @Override
            public void onPull() {
              if (!isClosing && !isClosed(in)) {
                pull(in);
              }
            }
          });
    }

    @Override
    public void preStart() {
      responses = createAsyncCallback(this::respond);
      tasks = createAsyncCallback(Runnable::run);
    }

    private void identify(HttpRequest request) {
      handling = true;
      isHttp10 = request.protocol().equals(HttpProtocols.HTTP_1_0);
      CompletableFuture<KafkaPrincipal> principal = identifying.identify(request);
      AsyncCallback<Runnable> later = tasks;
      if (principal.isDone()) {
        handle(request, principal);
      } else if (later != null) {
        principal.whenComplete((_, _) -> later.invoke(() -> handle(request, principal)));
      }
    }

    private void handle(HttpRequest request, CompletableFuture<KafkaPrincipal> principal) {
      CompletableFuture<HttpResponse> response =
          handler
              .handle(request, principal, subFusingMaterializer())
              .exceptionally(RequestStage::broken)
              .toCompletableFuture();
      AsyncCallback<HttpResponse> later = responses;
      if (response.isDone()) {
        respond(response.join());
      } else if (later != null) {
        response.thenAccept(later::invoke);
      }
    }

    private void respond(HttpResponse response) {
      handling = false;
      StreamingResponse streaming = StreamingResponse.of(response).orElse(null);
      if (streaming == null) {
        isClosing = closes(response);
        push(out, response);
        if (isClosed(in)) {
          completeStage();
        }
      } else {
        takenOver = true;
        takingOver.takeOver(streaming, response);
      }
    }

    /** HTTP/1.0 has no chunks, so a body of unknown length ends with the connection. */
    private boolean closes(HttpResponse response) {
      return (isHttp10 && response.entity().isChunked())
          || response.getHeader(Connection.class).stream()
              .anyMatch(header -> header.value().equals("close"));
    }
  }
}
