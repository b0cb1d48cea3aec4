package io.milena.network.rpc;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.milena.common.BytesReader;
import io.milena.common.BytesWriter;
import io.milena.common.UnreadableBytesException;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.reflect.ParameterizedType;
import java.lang.reflect.Type;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.UUID;
import java.util.function.BiConsumer;
import java.util.function.Function;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.security.auth.KafkaPrincipal;
import org.apache.kafka.common.utils.Utils;
import org.jspecify.annotations.Nullable;

/**
 * The binary layouts of the APIs that release 0.2.0 did not encode as JSON. New APIs use {@link
 * Rpc#json} instead.
 *
 * <p>A record is written as its components in order. A collection, a map or a byte array follows
 * its size, a {@code @Nullable} value follows a boolean, and an enum is its ordinal in one byte;
 * but see {@link Remainder}. Any change to these records therefore requires a new version of the
 * API. {@code RpcCompatibilityTest} detects such a change.
 */
public final class BinaryCodec<T> implements BodyCodec<T> {

  /** Writes and reads the values of one type. */
  private record Layout<V extends @Nullable Object>(
      BiConsumer<BytesWriter, V> writer, Function<BytesReader, V> reader) {

    @SuppressWarnings({"unchecked", "NullAway"}) // The layout was derived from the value's type.
    void write(BytesWriter out, @Nullable Object value) {
      writer.accept(out, (V) value);
    }

    V read(BytesReader in) {
      return reader.apply(in);
    }
  }

  private final Class<T> type;
  private final boolean isCompact;
  private final Map<Type, Layout<?>> custom;

  /** Derived on first use, so that declaring an API costs nothing at startup. */
  private volatile @Nullable Layout<?> root;

  private BinaryCodec(Class<T> type, boolean isCompact, Map<Type, Layout<?>> custom) {
    this.type = type;
    this.isCompact = isCompact;
    this.custom = custom;
  }

  /** Returns a codec that writes numbers and strings as {@link DataOutputStream} does. */
  public static <T> BinaryCodec<T> fixed(Class<T> type) {
    return new BinaryCodec<>(type, false, Map.of());
  }

  /** Returns a codec that writes numbers and strings as {@link BytesWriter} does. */
  public static <T> BinaryCodec<T> compact(Class<T> type) {
    return new BinaryCodec<>(type, true, Map.of());
  }

  /** Returns a copy with a handwritten layout for one type, whose layout cannot be derived. */
  public <V> BinaryCodec<T> with(
      Class<V> irregular, BiConsumer<BytesWriter, V> writer, Function<BytesReader, V> reader) {
    return new BinaryCodec<>(type, isCompact, Map.of(irregular, new Layout<>(writer, reader)));
  }

  /**
   * Returns a copy for a sealed type, whose values follow a byte that identifies their class.
   *
   * @param cases the record class or the enum constant that each byte stands for
   */
  public BinaryCodec<T> tagged(Map<Character, Object> cases) {
    Map<Object, Character> tags = new LinkedHashMap<>();
    Map<Character, Layout<?>> layouts = new LinkedHashMap<>();
    cases.forEach((tag, kind) -> {
      tags.put(kind, tag);
      layouts.put(
          tag,
          kind instanceof Class<?> record
              ? lazy(fixedOrCompact(record))
              : new Layout<Object>((_, _) -> {}, _ -> kind));
    });
    return with(
        type,
        (out, value) -> {
          char tag =
              Objects.requireNonNull(tags.get(value instanceof Enum ? value : value.getClass()));
          out.u8(tag);
          Objects.requireNonNull(layouts.get(tag)).write(out, value);
        },
        in -> {
          Layout<?> layout = layouts.get((char) in.u8());
          if (layout == null) {
            throw in.corrupt("has an unknown message type");
          }
          return type.cast(layout.read(in));
        });
  }

  private BinaryCodec<?> fixedOrCompact(Class<?> record) {
    return new BinaryCodec<>(record, isCompact, custom);
  }

  private static Layout<Object> lazy(BinaryCodec<?> codec) {
    return new Layout<>(
        (out, value) -> codec.root().write(out, value), in -> codec.root().read(in));
  }

  @Override
  public byte[] encode(T body) {
    BytesWriter out = new BytesWriter();
    root().write(out, body);
    return out.toByteArray();
  }

  @Override
  public T decode(ByteBuffer body) throws IOException {
    BytesReader in = new BytesReader(Utils.toArray(body), "the body");
    try {
      return in.readFully(() -> type.cast(root().read(in)));
    } catch (UnreadableBytesException malformed) {
      throw new IOException(malformed.getMessage(), malformed);
    }
  }

  private Layout<?> root() {
    Layout<?> layout = root;
    if (layout == null) {
      layout = layoutOf(type, false);
      root = layout;
    }
    return layout;
  }

  private Layout<?> layoutOf(Type declared, boolean isRemainder) {
    Layout<?> handwritten = custom.get(declared);
    if (handwritten != null) {
      return handwritten;
    }
    if (declared instanceof ParameterizedType generic) {
      Type[] arguments = generic.getActualTypeArguments();
      Layout<?> first = layoutOf(arguments[0], false);
      return generic.getRawType() == Map.class
          ? map(first, layoutOf(arguments[1], false))
          : collection(first, generic.getRawType() == Set.class, isRemainder);
    }
    Class<?> plain = (Class<?>) declared;
    return plain.isRecord() ? record(RecordShape.of(plain)) : scalar(plain, isRemainder);
  }

  private Layout<?> scalar(Class<?> plain, boolean isRemainder) {
    if (plain == boolean.class) {
      return new Layout<Boolean>(BytesWriter::bool, BytesReader::bool);
    } else if (plain == short.class) {
      return new Layout<Short>((out, value) -> out.fixed(value, 2), in -> (short) in.fixed(2));
    } else if (plain == int.class || plain == Integer.class) {
      return new Layout<Integer>(this::writeInt, this::readInt);
    } else if (plain == long.class || plain == Long.class) {
      return isCompact
          ? new Layout<Long>(BytesWriter::number, BytesReader::number)
          : new Layout<Long>((out, value) -> out.fixed(value, 8), in -> in.fixed(8));
    } else if (plain == double.class) {
      return new Layout<Double>(
          (out, value) -> out.fixed(Double.doubleToLongBits(value), 8),
          in -> Double.longBitsToDouble(in.fixed(8)));
    } else if (plain == String.class) {
      return isRemainder
          ? bytes(true, (String text) -> text.getBytes(UTF_8), bytes -> new String(bytes, UTF_8))
          : new Layout<String>(this::writeString, this::readString);
    } else if (plain == byte[].class) {
      return bytes(isRemainder, bytes -> bytes, bytes -> bytes);
    } else if (plain == ByteBuffer.class) {
      return bytes(isRemainder, (ByteBuffer buffer) -> Utils.toArray(buffer), ByteBuffer::wrap);
    } else if (plain == InetAddress.class) {
      return bytes(false, InetAddress::getAddress, BinaryCodec::address);
    } else if (plain == Uuid.class) {
      return new Layout<Uuid>(BytesWriter::uuid, BytesReader::uuid);
    } else if (plain == UUID.class) {
      return new Layout<UUID>(
          (out, id) ->
              out.uuid(new Uuid(id.getMostSignificantBits(), id.getLeastSignificantBits())),
          in -> new UUID(in.fixed(8), in.fixed(8)));
    } else if (plain == TopicPartition.class) {
      return new Layout<TopicPartition>(
          (out, partition) -> {
            writeString(out, partition.topic());
            writeInt(out, partition.partition());
          },
          in -> new TopicPartition(readString(in), readInt(in)));
    } else if (plain == KafkaPrincipal.class) {
      return new Layout<KafkaPrincipal>(
          (out, principal) -> {
            writeString(out, principal.getPrincipalType());
            writeString(out, principal.getName());
          },
          in -> new KafkaPrincipal(readString(in), readString(in)));
    } else if (plain == Errors.class) {
      return new Layout<Errors>(
          (out, error) -> out.fixed(error.code(), 2), in -> Errors.forCode((short) in.fixed(2)));
    } else if (plain.isEnum()) {
      List<?> constants = List.of(plain.getEnumConstants());
      return new Layout<Object>(
          (out, value) -> out.u8(constants.indexOf(value)),
          in -> {
            int ordinal = in.u8();
            if (ordinal >= constants.size()) {
              throw in.corrupt("has the unknown " + plain.getSimpleName() + " " + ordinal);
            }
            return constants.get(ordinal);
          });
    }
    throw new UnsupportedOperationException(plain + " has no binary layout");
  }

  private Layout<Object> record(RecordShape shape) {
    List<RecordShape.Component> components = shape.components();
    List<Layout<?>> layouts = new ArrayList<>();
    for (RecordShape.Component component : components) {
      boolean isRemainder = component.declared().isAnnotationPresent(Remainder.class);
      Layout<?> layout = layoutOf(component.declared().getGenericType(), isRemainder);
      layouts.add(component.isNullable() ? nullable(layout, isRemainder) : layout);
    }
    return new Layout<>(
        (out, record) -> {
          for (int i = 0; i < layouts.size(); i++) {
            layouts.get(i).write(out, components.get(i).of(record));
          }
        },
        in -> {
          @Nullable Object[] values = new Object[layouts.size()];
          for (int i = 0; i < values.length; i++) {
            values[i] = layouts.get(i).read(in);
          }
          return shape.create(values);
        });
  }

  @SuppressWarnings("NullAway") // It does not support nullable type arguments in lambdas.
  private static Layout<?> nullable(Layout<?> present, boolean isRemainder) {
    return new Layout<@Nullable Object>(
        (out, value) -> {
          if (!isRemainder) {
            out.bool(value != null);
          }
          if (value != null) {
            present.write(out, value);
          }
        },
        in -> (isRemainder ? in.remaining() > 0 : in.bool()) ? present.read(in) : null);
  }

  private Layout<Collection<?>> collection(Layout<?> element, boolean isSet, boolean isRemainder) {
    return new Layout<>(
        (out, items) -> {
          if (!isRemainder) {
            writeInt(out, items.size());
          }
          items.forEach(item -> element.write(out, item));
        },
        in -> {
          Collection<Object> items = isSet ? new LinkedHashSet<>() : new ArrayList<>();
          int count = isRemainder ? 0 : readCount(in);
          for (int i = 0; isRemainder ? in.remaining() > 0 : i < count; i++) {
            items.add(element.read(in));
          }
          return items;
        });
  }

  private Layout<Map<?, ?>> map(Layout<?> keys, Layout<?> values) {
    return new Layout<>(
        (out, map) -> {
          writeInt(out, map.size());
          map.forEach((key, value) -> {
            keys.write(out, key);
            values.write(out, value);
          });
        },
        in -> {
          Map<Object, Object> map = new LinkedHashMap<>();
          for (int left = readCount(in); left > 0; left--) {
            map.put(keys.read(in), values.read(in));
          }
          return map;
        });
  }

  private <V> Layout<V> bytes(
      boolean isRemainder, Function<V, byte[]> toBytes, Function<byte[], V> fromBytes) {
    return new Layout<>(
        (out, value) -> {
          byte[] bytes = toBytes.apply(value);
          if (!isRemainder) {
            writeInt(out, bytes.length);
          }
          out.raw(bytes);
        },
        in -> fromBytes.apply(in.raw(isRemainder ? in.remaining() : readCount(in))));
  }

  private void writeInt(BytesWriter out, int value) {
    if (isCompact) {
      out.number(value);
    } else {
      out.fixed(value, 4);
    }
  }

  private int readInt(BytesReader in) {
    return isCompact ? in.int32() : (int) in.fixed(4);
  }

  private int readCount(BytesReader in) {
    return in.checkCount(readInt(in));
  }

  private void writeString(BytesWriter out, String value) {
    if (isCompact) {
      out.string(value);
      return;
    }
    ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    try {
      new DataOutputStream(bytes).writeUTF(value);
    } catch (IOException tooLong) {
      throw new UncheckedIOException(tooLong);
    }
    out.raw(bytes.toByteArray());
  }

  private String readString(BytesReader in) {
    if (isCompact) {
      return in.string();
    }
    int length = (int) in.fixed(2);
    byte[] bytes =
        ByteBuffer.allocate(2 + length).putShort((short) length).put(in.raw(length)).array();
    try {
      return new DataInputStream(new ByteArrayInputStream(bytes)).readUTF();
    } catch (IOException _) {
      throw in.corrupt("has a string that is not in modified UTF-8");
    }
  }

  private static InetAddress address(byte[] bytes) {
    try {
      return InetAddress.getByAddress(bytes);
    } catch (UnknownHostException wrongLength) {
      throw new IllegalArgumentException(
          "an IP address has " + bytes.length + " bytes", wrongLength);
    }
  }
}
