package io.milena.network.rpc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.milena.network.handler.ConnectionContext;
import io.milena.network.handler.MalformedFrameException;
import io.milena.network.handler.PrivateApi;
import io.milena.network.handler.PrivateApi.AccessLevel;
import io.milena.network.handler.PrivateResponse;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.errors.TopicAuthorizationException;
import org.apache.kafka.common.protocol.ByteBufferAccessor;
import org.apache.kafka.common.utils.Utils;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class RpcHandlerTest {

  private record Item(String name, @Nullable Uuid id) {}

  private record Items(List<Item> items) {}

  private record Names(List<String> names) {}

  private static final Rpc<Items, Items> JSON =
      Rpc.json(PrivateApi.KEY_MAX, "ECHO", AccessLevel.USER, Items.class, Items.class);
  private static final Rpc<Names, Names> BINARY =
      Rpc.fixed(PrivateApi.KEY_MAX, "ECHO", AccessLevel.NODE, Names.class, Names.class);

  private static <T> T exchange(
      Rpc<T, T> rpc, ByteBuffer request, Function<T, CompletionStage<T>> responder)
      throws Exception {
    RpcHandler<T, T> handler =
        new RpcHandler<>(rpc) {
          @Override
          protected CompletionStage<T> respond(ConnectionContext context, T body) {
            return responder.apply(body);
          }
        };
    PrivateResponse response =
        handler.handle(null, rpc.version(), request).toCompletableFuture().join();
    ByteBuffer bytes = ByteBuffer.allocate(response.memoryBytes());
    response.write(new ByteBufferAccessor(bytes));
    return rpc.decodeResponse(bytes.flip());
  }

  private static Items echo(String json) throws Exception {
    return exchange(JSON, ByteBuffer.wrap(Utils.utf8(json)), CompletableFuture::completedStage);
  }

  @Test
  void returnsTheResponseOfTheHandler() throws Exception {
    Items items = new Items(List.of(new Item("a", new Uuid(1, -2)), new Item("b", null)));
    assertThat(exchange(JSON, JSON.encodeRequest(items), CompletableFuture::completedStage))
        .isEqualTo(items);
  }

  @Test
  void ignoresUnknownFields() throws Exception {
    assertThat(echo("{\"items\":[],\"later\":1}").items()).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "",
        "null",
        "[]",
        "{}",
        "{\"items\":[null]}",
        "{\"items\":[{}]}",
        "{\"items\":secret}",
        "{\"items\":[{\"name\":\"a\",\"id\":\"secret\"}]}"
      })
  void rejectsMalformedAndIncompleteRequestsWithoutQuotingThem(String json) {
    assertThatThrownBy(() -> echo(json))
        .isInstanceOf(MalformedFrameException.class)
        .hasMessageContaining("the ECHO request is malformed")
        .hasMessageNotContaining("secret");
  }

  @Test
  void limitsTheRequestsOfClients() {
    assertThatThrownBy(() -> echo("{\"items\":[]}" + " ".repeat(4 << 20)))
        .isInstanceOf(MalformedFrameException.class)
        .hasMessageContaining("exceeds the limit");
  }

  @Test
  void rejectsACountThatExceedsTheBody() {
    ByteBuffer request = ByteBuffer.allocate(8).putInt(0, Integer.MAX_VALUE);
    assertThatThrownBy(() -> exchange(BINARY, request, CompletableFuture::completedStage))
        .isInstanceOf(MalformedFrameException.class)
        .hasMessageContaining("declares 2147483647 items");
  }

  @Test
  void reportsThrownAndReturnedFailuresToTheCaller() {
    TopicAuthorizationException denied = new TopicAuthorizationException("ana may not read it");
    List<Function<Items, CompletionStage<Items>>> responders =
        List.of(
            _ -> CompletableFuture.failedStage(denied),
            _ -> {
              throw denied;
            });
    for (Function<Items, CompletionStage<Items>> responder : responders) {
      assertThatThrownBy(() -> exchange(JSON, JSON.encodeRequest(new Items(List.of())), responder))
          .isInstanceOf(TopicAuthorizationException.class)
          .hasMessage("ana may not read it");
    }
  }

  @Test
  void failsTheStageIfTheEncodingHasNoErrors() {
    RuntimeException failure = new IllegalStateException("failed");
    assertThatThrownBy(() ->
            exchange(
                BINARY,
                BINARY.encodeRequest(new Names(List.of())),
                _ -> CompletableFuture.failedStage(failure)))
        .hasCause(failure);
  }
}
