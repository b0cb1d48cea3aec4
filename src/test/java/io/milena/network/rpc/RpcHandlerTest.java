package io.milena.network.rpc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.databind.JsonNode;
import com.sun.management.ThreadMXBean;
import io.milena.CollidingNames;
import io.milena.Seeded;
import io.milena.Seeds;
import io.milena.network.handler.ConnectionContext;
import io.milena.network.handler.MalformedFrameException;
import io.milena.network.handler.PrivateApi;
import io.milena.network.handler.PrivateApi.AccessLevel;
import io.milena.network.handler.PrivateResponse;
import java.lang.management.ManagementFactory;
import java.nio.ByteBuffer;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.errors.TopicAuthorizationException;
import org.apache.kafka.common.protocol.ByteBufferAccessor;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class RpcHandlerTest {

  private record Item(String name, @Nullable Uuid id) {}

  private record Items(List<Item> items) {}

  private static final Rpc<Items, Items> ECHO =
      Rpc.of(PrivateApi.KEY_MAX, "ECHO", AccessLevel.USER, Items.class, Items.class);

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

  private static Items echo(String hex) throws Exception {
    return exchange(
        ECHO, ByteBuffer.wrap(HexFormat.of().parseHex(hex)), CompletableFuture::completedStage);
  }

  @Test
  void returnsTheResponseOfTheHandler() throws Exception {
    Items items = new Items(List.of(new Item("a", new Uuid(1, -2)), new Item("b", null)));
    assertThat(exchange(ECHO, ECHO.encodeRequest(items), CompletableFuture::completedStage))
        .isEqualTo(items);
  }

  @Test
  void componentsCanBeAppended() throws Exception {
    // [[["a"]], 1] has an item without an ID, and an unknown second component.
    assertThat(echo("828181616101").items()).containsExactly(new Item("a", null));
  }

  @ParameterizedTest(name = "{0}")
  @CsvSource({
    "nested arrays, 8280, 81, 01",
    "nested arrays without a length, 8280, 9f, 01",
    "nested maps, 8280, a16161, 01",
    "nested chunks, 8280, 7f, ff",
    "a chain of tags, 8280, c6, 01",
    "nested decimals, 8280, c482, 01",
    "decimals as mantissas, 8280, c48201, 01",
    "a huge integer, 8280c25a7fffffff, 01, 01",
    "a huge mantissa, 8280c48201c25a7fffffff, 01, 01",
    "a huge field name, 8280a17a7ffffff0, 61, 01",
    "a huge binary field name, 8280a15a7ffffff0, 61, 01",
    "a huge chunk, 8181817f7a7ffffff0, 61, ff",
    "a length of 64 bits, 8181817b7fffffffffffffff, 61, 01",
    "a negative length, 8181817affffffff, 61, 01",
    "a million items, 819f, 816161, ff"
  })
  void rejectsHostileRequestsWithLittleMemory(
      String attack, String head, String repeated, String tail) throws Exception {
    byte[] request = HexFormat.of().parseHex(head + repeated.repeat(1_000_000) + tail);
    echo("8180"); // This loads the classes.
    ThreadMXBean threads = (ThreadMXBean) ManagementFactory.getThreadMXBean();
    long before = threads.getCurrentThreadAllocatedBytes();

    assertThatThrownBy(
            () -> exchange(ECHO, ByteBuffer.wrap(request), CompletableFuture::completedStage))
        .isInstanceOf(MalformedFrameException.class);

    assertThat(threads.getCurrentThreadAllocatedBytes() - before).as(attack).isLessThan(32 << 20);
  }

  @Test
  void decodesMapWithCollidingKeys() throws Exception {
    record Settings(Map<String, String> values) {}
    Settings settings = new Settings(CollidingNames.jacksonMap());
    ByteBuffer body = ByteBuffer.wrap(Cbor.encode(Settings.class, settings));

    assertThat(Cbor.decode(Settings.class, body.duplicate())).isEqualTo(settings);
    assertThat(Cbor.decodeUntrusted(Settings.class, body)).isEqualTo(settings);
  }

  @Test
  void limitsEmbeddedJson() {
    record Text(String json) {}
    record Tree(JsonNode json) {}
    byte[] request = Cbor.encode(Text.class, new Text("[" + "{},".repeat(1_000_000) + "1]"));

    assertThatThrownBy(() -> Cbor.decodeUntrusted(Tree.class, ByteBuffer.wrap(request)))
        .hasMessageContaining("Token count");
  }

  @Test
  void textWithHalfOfASurrogatePairCanBeSent() throws Exception {
    Items items = new Items(List.of(new Item("a" + Character.MIN_HIGH_SURROGATE, null)));

    assertThat(ECHO.decodeRequest(ECHO.encodeRequest(items)).items().getFirst().name())
        .startsWith("a");
  }

  @Test
  @Seeded
  void randomRequestsAreServedOrRejectedAsMalformed() throws Exception {
    Random random = new Random(Seeds.single());
    Items valid = new Items(List.of(new Item("a", new Uuid(1, 2)), new Item("b", null)));
    for (int i = 0; i < 5_000; i++) {
      ByteBuffer request = ECHO.encodeRequest(valid);
      for (int changes = random.nextInt(4); changes >= 0; changes--) {
        request.put(random.nextInt(request.limit()), (byte) random.nextInt());
      }
      try {
        assertThat(exchange(ECHO, request, CompletableFuture::completedStage).items())
            .doesNotContainNull();
      } catch (MalformedFrameException rejected) {
        assertThat(rejected).hasMessageContaining("the ECHO request is malformed");
      }
    }
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "",
        "f6", // null
        "a0", // a map
        "80", // no list
        "8181f6", // a null item
        "818180", // an item without a name
        "818000", // a trailing value
        "818182616166736563726574", // the ID "secret"
        "819a7fffffff", // 2 billion items
        "8181817a7fffffff", // a name of 2 GB
        "82805a7fffffff", // an unknown component of 2 GB
        "d901008182816361626381d81900", // a name that refers to an earlier string
        "8280c4821a7ffffff001" // a number with 2 billion digits
      })
  void rejectsMalformedAndIncompleteRequestsWithoutQuotingThem(String hex) {
    assertThatThrownBy(() -> echo(hex))
        .isInstanceOf(MalformedFrameException.class)
        .hasMessageContaining("the ECHO request is malformed")
        .hasMessageNotContaining("secret");
  }

  @Test
  void limitsTheRequestsOfClients() {
    assertThatThrownBy(() -> echo("00".repeat((4 << 20) + 1)))
        .isInstanceOf(MalformedFrameException.class)
        .hasMessageContaining("exceeds the limit");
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
      assertThatThrownBy(() -> exchange(ECHO, ECHO.encodeRequest(new Items(List.of())), responder))
          .isInstanceOf(TopicAuthorizationException.class)
          .hasMessage("ana may not read it");
    }
  }
}
