package io.milena.node;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import io.milena.broker.group.CommittedOffset;
import io.milena.network.rpc.Rpc;
import java.io.IOException;
import java.lang.reflect.Constructor;
import java.lang.reflect.Field;
import java.lang.reflect.ParameterizedType;
import java.lang.reflect.RecordComponent;
import java.lang.reflect.Type;
import java.lang.reflect.WildcardType;
import java.net.InetAddress;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Random;
import java.util.Set;
import java.util.TreeSet;
import java.util.UUID;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.ApiError;
import org.apache.kafka.common.security.auth.KafkaPrincipal;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/**
 * Sends generated values of every inter-node API through its encoding, and compares the layouts of
 * their types with {@code rpc-layouts.txt}. A layout may grow at its end. Any other change, except
 * for a new name of a component, prevents nodes of two releases from communicating.
 */
class RpcCompatibilityTest {

  private static final Path RELEASED = Path.of("src/test/resources/rpc-layouts.txt");
  private static final Path CURRENT = Path.of("target/rpc-layouts.txt");

  /** Each round chooses the next class of every sealed interface. */
  private static final int ROUNDS = 16;

  private static final Map<Type, Object> CONSTANTS =
      Map.ofEntries(
          Map.entry(byte[].class, new byte[] {1, 2}),
          Map.entry(ByteBuffer.class, ByteBuffer.wrap(new byte[] {1, 2, 3, 4}).slice(1, 2)),
          Map.entry(JsonNode.class, JsonNodeFactory.instance.objectNode().put("a", 1)),
          Map.entry(Uuid.class, new Uuid(1, -2)),
          Map.entry(UUID.class, new UUID(3, -4)),
          Map.entry(InetAddress.class, InetAddress.getLoopbackAddress()),
          Map.entry(TopicPartition.class, new TopicPartition("orders", 5)),
          Map.entry(KafkaPrincipal.class, new KafkaPrincipal("User", "ana")),
          Map.entry(Errors.class, Errors.NOT_COORDINATOR),
          Map.entry(ApiError.class, new ApiError(Errors.INVALID_REQUEST, "message")),
          Map.entry(
              CommittedOffset.class,
              new CommittedOffset(6, -1, "", 7, OptionalLong.empty(), Uuid.ZERO_UUID)));

  private final Set<String> layouts = new TreeSet<>();
  private final Random random = new Random(1);
  private int round;
  private int number;

  @Test
  void bodiesSurviveARoundTripAndKeepTheirLayouts() throws Exception {
    for (Rpc<?, ?> rpc : rpcs()) {
      layouts.add(
          "%s %X v%d %s: %s, %s,"
              .formatted(
                  rpc.name(),
                  rpc.key(),
                  rpc.version(),
                  rpc.accessLevel(),
                  name(rpc.request()),
                  name(rpc.response())));
      for (round = 0; round < ROUNDS; round++) {
        assertRoundTrip(rpc, rpc.request());
        assertRoundTrip(rpc, rpc.response());
      }
    }
    Files.write(CURRENT, layouts);

    assertThat(Files.readAllLines(RELEASED))
        .as(
            "If the change is compatible or the API has a new version, copy %s to %s",
            CURRENT, RELEASED)
        .isNotEmpty()
        .filteredOn(released -> layouts.stream().noneMatch(layout -> layout.startsWith(released)))
        .isEmpty();
  }

  private static List<Rpc<?, ?>> rpcs() throws IOException, ReflectiveOperationException {
    Path sources = Path.of("src/main/java");
    List<Rpc<?, ?>> rpcs = new ArrayList<>();
    try (Stream<Path> files = Files.walk(sources)) {
      for (Path file : files.filter(Files::isRegularFile).toList()) {
        if (Files.readString(file).contains("static final Rpc<")) {
          String name = sources.relativize(file).toString().replace(".java", "").replace('/', '.');
          for (Field field : Class.forName(name).getDeclaredFields()) {
            if (field.getType() == Rpc.class) {
              field.setAccessible(true);
              rpcs.add((Rpc<?, ?>) field.get(null));
            }
          }
        }
      }
    }
    return rpcs;
  }

  private <T> void assertRoundTrip(Rpc<?, ?> rpc, Class<T> type) throws Exception {
    Rpc<T, T> echo = Rpc.of(rpc.key(), rpc.name(), rpc.accessLevel(), type, type);
    number = 0;
    T value = type.cast(generate(type));

    assertThat(echo.decodeResponse(ByteBuffer.wrap(echo.encodeResponse(value))))
        .as(rpc.name())
        .usingRecursiveComparison()
        .withEqualsForType(TopicPartition::equals, TopicPartition.class)
        .isEqualTo(value);
  }

  /** Returns a value whose numbers and texts all differ, and records the layouts of its types. */
  private Object generate(Type type) throws ReflectiveOperationException {
    number++;
    return switch (type) {
      case Class<?> plain when CONSTANTS.containsKey(plain) -> CONSTANTS.get(plain);
      case WildcardType wildcard -> generate(wildcard.getUpperBounds()[0]);
      case ParameterizedType generic -> {
        Type[] arguments = generic.getActualTypeArguments();
        Object first = generate(arguments[0]);
        yield arguments.length == 2
            ? Map.of(first, generate(arguments[1]))
            : generic.getRawType() == Set.class ? Set.of(first) : List.of(first);
      }
      case Class<?> plain when plain.isEnum() -> choose(plain, plain.getEnumConstants());
      case Class<?> plain when plain.isSealed() ->
          generate(choose(plain, plain.getPermittedSubclasses()));
      case Class<?> plain when plain.isRecord() -> generateRecord(plain);
      default ->
          switch (name(type)) {
            case "boolean", "Boolean" -> (number + round) % 2 == 0;
            case "short" -> (short) number;
            case "int", "Integer" -> number;
            case "long", "Long" -> 5_000_000_000L + number;
            case "double", "Double" -> number + 0.1;
            case "String" -> "é" + number;
            default -> throw new AssertionError("Add a constant of " + type);
          };
    };
  }

  private <T> T choose(Class<?> type, T[] cases) {
    addLayout(
        type,
        Stream.of(cases)
            .map(each ->
                each instanceof Enum<?> constant
                    ? constant.name()
                    : ((Class<?>) each).getSimpleName()));
    return cases[round % cases.length];
  }

  private Object generateRecord(Class<?> type) throws ReflectiveOperationException {
    List<RecordComponent> components = List.of(type.getRecordComponents());
    addLayout(
        type, components.stream().map(each -> name(each.getGenericType()) + " " + each.getName()));
    List<Object> values = new ArrayList<>();
    for (RecordComponent component : components) {
      boolean isNull =
          component.getAnnotatedType().isAnnotationPresent(Nullable.class)
              && round > 0
              && random.nextInt(3) == 0;
      values.add(isNull ? null : generate(component.getGenericType()));
    }
    Constructor<?> constructor =
        type.getDeclaredConstructor(
            components.stream().map(RecordComponent::getType).toArray(Class<?>[]::new));
    constructor.setAccessible(true);
    return constructor.newInstance(values.toArray());
  }

  private void addLayout(Class<?> type, Stream<String> parts) {
    layouts.add(
        name(type) + ":" + parts.map(part -> " " + part + ",").collect(Collectors.joining()));
  }

  private static String name(Type type) {
    return type.getTypeName().replaceAll("\\w+\\.", "");
  }
}
