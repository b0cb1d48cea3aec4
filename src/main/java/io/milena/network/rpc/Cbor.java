package io.milena.network.rpc;

import com.fasterxml.jackson.annotation.JsonAutoDetect;
import com.fasterxml.jackson.annotation.JsonFormat;
import com.fasterxml.jackson.annotation.JsonTypeInfo;
import com.fasterxml.jackson.annotation.PropertyAccessor;
import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import com.fasterxml.jackson.core.StreamReadConstraints;
import com.fasterxml.jackson.databind.DeserializationContext;
import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.JsonDeserializer;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.JsonSerializer;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.SerializerProvider;
import com.fasterxml.jackson.databind.cfg.MapperConfig;
import com.fasterxml.jackson.databind.introspect.Annotated;
import com.fasterxml.jackson.databind.introspect.AnnotatedClass;
import com.fasterxml.jackson.databind.introspect.JacksonAnnotationIntrospector;
import com.fasterxml.jackson.databind.jsontype.NamedType;
import com.fasterxml.jackson.databind.module.SimpleModule;
import com.fasterxml.jackson.dataformat.cbor.CBORFactory;
import com.fasterxml.jackson.dataformat.cbor.CBORGenerator;
import com.fasterxml.jackson.dataformat.cbor.CBORParser;
import com.fasterxml.jackson.dataformat.cbor.databind.CBORMapper;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.reflect.Method;
import java.lang.reflect.RecordComponent;
import java.net.InetAddress;
import java.nio.ByteBuffer;
import java.util.Collection;
import java.util.List;
import java.util.stream.Stream;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.ApiError;
import org.apache.kafka.common.security.auth.KafkaPrincipal;
import org.apache.kafka.common.utils.Utils;
import org.jspecify.annotations.Nullable;

/**
 * Encodes the bodies of inter-node calls as CBOR (RFC 8949).
 *
 * <p>A record is an array of its components, because their names would multiply the size of a
 * report on every partition. A primitive or {@code @Nullable} component can be appended without a
 * new version: a reader ignores additional elements, and uses defaults for missing ones. An enum
 * constant is its name, and a value of a sealed interface follows the simple name of its class.
 *
 * <p>The SQL server loads this class with kafka-clients 4.2, so it must not refer to a class that
 * has moved since, such as {@code MemoryRecords}.
 */
final class Cbor {

  /** Limits a client's request and any embedded JSON, in which two bytes can take 100 of heap. */
  private static final int TOKENS_MAX = 250_000;

  private static final CBORMapper MAPPER =
      CBORMapper.builder(
              // The shared table of names rejects a map whose keys have colliding hash codes.
              CBORFactory.builder().disable(JsonFactory.Feature.CANONICALIZE_FIELD_NAMES).build())
          .annotationIntrospector(new Layouts())
          .addModule(libraryTypes())
          .visibility(PropertyAccessor.IS_GETTER, JsonAutoDetect.Visibility.NONE)
          .disable(DeserializationFeature.FAIL_ON_UNKNOWN_PROPERTIES)
          .enable(DeserializationFeature.FAIL_ON_TRAILING_TOKENS)
          // A text that was truncated for display can end with half of a surrogate pair.
          .enable(CBORGenerator.Feature.LENIENT_UTF_ENCODING)
          .build();

  private static final ClassValue<List<Component>> COMPONENTS =
      new ClassValue<>() {
        @Override
        protected List<Component> computeValue(Class<?> type) {
          return Stream.of(type.getRecordComponents()).map(Component::new).toList();
        }
      };

  private Cbor() {}

  static byte[] encode(Class<?> type, Object body) {
    try {
      return MAPPER.writerFor(type).writeValueAsBytes(body);
    } catch (IOException unsupportedType) {
      throw new UncheckedIOException(unsupportedType);
    }
  }

  /** Decodes the remaining bytes of a buffer. The result does not refer to the buffer. */
  static <T> T decode(Class<T> type, ByteBuffer body) throws IOException {
    T value =
        body.hasArray()
            ? MAPPER.readValue(
                body.array(), body.arrayOffset() + body.position(), body.remaining(), type)
            : MAPPER.readValue(Utils.toArray(body), type);
    if (value == null) {
      throw new IOException("the body is null");
    }
    return value;
  }

  /**
   * Like {@link #decode}, for the request of a client. It rejects tags, with which a few bytes can
   * repeat a long string or represent a huge number, and null wherever a record does not allow it.
   */
  static <T> T decodeUntrusted(Class<T> type, ByteBuffer body) throws IOException {
    byte[] bytes = Utils.toArray(body);
    try (CBORParser parser = MAPPER.getFactory().createParser(bytes)) {
      int tokens = 0;
      for (JsonToken token = parser.nextToken(); token != null; token = parser.nextToken()) {
        if (++tokens > TOKENS_MAX) {
          throw new IOException("it has more than " + TOKENS_MAX + " CBOR tokens");
        }
        // The parser consumes the tags of big numbers itself.
        if (parser.getCurrentTag() != -1
            || (token.isNumeric() && parser.getNumberType().name().startsWith("BIG_"))) {
          throw new IOException("it contains a CBOR tag");
        }
      }
    }
    T value = decode(type, ByteBuffer.wrap(bytes));
    requireComplete(value, "the body");
    return value;
  }

  private static void requireComplete(@Nullable Object value, String name) throws IOException {
    switch (value) {
      case null -> throw new IOException(name + " is missing");
      case Collection<?> items -> {
        for (Object item : items) {
          requireComplete(item, "an element of " + name);
        }
      }
      case Record record -> {
        for (Component component : COMPONENTS.get(record.getClass())) {
          Object field = component.of(record);
          if (field != null || !component.isNullable()) {
            requireComplete(field, component.accessor().getName());
          }
        }
      }
      default -> {}
    }
  }

  private record Component(Method accessor, boolean isNullable) {
    Component(RecordComponent declared) {
      this(declared.getAccessor(), declared.getAnnotatedType().isAnnotationPresent(Nullable.class));
      accessor.setAccessible(true);
    }

    @Nullable Object of(Record record) {
      try {
        return accessor.invoke(record);
      } catch (ReflectiveOperationException impossible) {
        throw new IllegalStateException(impossible);
      }
    }
  }

  /** Gives records and sealed interfaces their layouts, so that they need no annotations. */
  private static final class Layouts extends JacksonAnnotationIntrospector {
    private static final long serialVersionUID = 1;

    @Override
    public JsonFormat.@Nullable Value findFormat(Annotated type) {
      return type instanceof AnnotatedClass && type.getRawType().isRecord()
          ? JsonFormat.Value.forShape(JsonFormat.Shape.ARRAY)
          : null;
    }

    @Override
    public JsonTypeInfo.@Nullable Value findPolymorphicTypeInfo(
        MapperConfig<?> config, Annotated type) {
      return isSealedInterface(type)
          ? JsonTypeInfo.Value.construct(
              JsonTypeInfo.Id.SIMPLE_NAME,
              JsonTypeInfo.As.WRAPPER_ARRAY,
              null,
              null,
              false,
              null,
              null)
          : null;
    }

    @Override
    public List<NamedType> findSubtypes(Annotated type) {
      return isSealedInterface(type)
          ? Stream.of(type.getRawType().getPermittedSubclasses()).map(NamedType::new).toList()
          : List.of();
    }

    private static boolean isSealedInterface(Annotated type) {
      return type instanceof AnnotatedClass
          && type.getRawType().isInterface()
          && type.getRawType().isSealed();
    }
  }

  private record Partition(String topic, int partition) {}

  private record Principal(String type, String name) {}

  private record Failure(Errors error, @Nullable String message) {}

  private static SimpleModule libraryTypes() {
    SimpleModule types = new SimpleModule();
    map(types, Errors.class, Short.class, Errors::code, Errors::forCode);
    map(types, Uuid.class, String.class, Uuid::toString, Uuid::fromString);
    map(types, InetAddress.class, byte[].class, InetAddress::getAddress, InetAddress::getByAddress);
    map(
        types,
        TopicPartition.class,
        Partition.class,
        value -> new Partition(value.topic(), value.partition()),
        read -> new TopicPartition(read.topic(), read.partition()));
    map(
        types,
        KafkaPrincipal.class,
        Principal.class,
        value -> new Principal(value.getPrincipalType(), value.getName()),
        read -> new KafkaPrincipal(read.type(), read.name()));
    map(
        types,
        ApiError.class,
        Failure.class,
        value -> new Failure(value.error(), value.message()),
        read -> new ApiError(read.error(), read.message()));
    ObjectMapper json = new ObjectMapper();
    json.getFactory()
        .setStreamReadConstraints(
            StreamReadConstraints.builder().maxTokenCount(TOKENS_MAX).build());
    // By default, Jackson reads null as a NullNode, and accepts values that JSON cannot represent.
    map(types, JsonNode.class, String.class, JsonNode::toString, json::readTree);
    return types;
  }

  private interface Conversion<A, B> {
    B apply(A value) throws IOException;
  }

  /** Encodes the values of a type as those of another one. */
  private static <T, W> void map(
      SimpleModule types,
      Class<T> type,
      Class<W> written,
      Conversion<T, W> to,
      Conversion<W, T> from) {
    types.addSerializer(
        type,
        new JsonSerializer<>() {
          @Override
          public void serialize(T value, JsonGenerator out, SerializerProvider provider)
              throws IOException {
            provider.defaultSerializeValue(to.apply(value), out);
          }
        });
    types.addDeserializer(
        type,
        new JsonDeserializer<T>() {
          @Override
          public T deserialize(JsonParser in, DeserializationContext context) throws IOException {
            return from.apply(context.readValue(in, written));
          }
        });
  }
}
