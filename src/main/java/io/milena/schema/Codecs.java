package io.milena.schema;

import io.milena.common.Clock;
import io.milena.schema.payload.Codec;
import io.milena.schema.payload.InvalidPayloadException;
import io.milena.schema.type.JsonSchema;
import io.milena.schema.type.ParsedSchema;
import java.util.LinkedHashMap;
import java.util.function.Supplier;

/**
 * The codecs of the schemas that were used last: to make one takes far longer than to read a
 * record. Any thread.
 */
public final class Codecs {

  /** Characters of the schemas that are kept; parsed, each takes some ten bytes. */
  private static final long WEIGHT_MAX = 2_000_000;

  private static final int WEIGHT_MIN = 500;
  private static final int INSTRUCTION_WEIGHT = 5;

  private final Clock clock;

  /** The least recently used first. Guarded by this. */
  private final LinkedHashMap<SchemaContent, Kept> kept = new LinkedHashMap<>(16, 0.75f, true);

  private long weight;

  /**
   * @param content the very object: an equal one that is registered after a deletion may refer to
   *     other texts
   * @param codec throws where there is none, so that it is not tried for each record anew
   */
  private record Kept(SchemaContent content, Supplier<Codec> codec, long weight) {}

  /**
   * @param clock by which validation gives up
   */
  public Codecs(Clock clock) {
    this.clock = clock;
  }

  /**
   * The codec of one of a registry's schemas.
   *
   * @throws InvalidPayloadException when the schema cannot be used
   */
  @SuppressWarnings("ReferenceEquality")
  public Codec of(Registry registry, SchemaContent content) {
    Kept found;
    synchronized (this) {
      found = kept.get(content);
    }
    if (found == null || found.content() != content) {
      found = make(new Schemas(registry), content);
      keep(found);
    }
    return found.codec().get();
  }

  private Kept make(Schemas schemas, SchemaContent content) {
    long size = (long) WEIGHT_MIN + content.text().length();
    try {
      size += schemas.referred(content).stream().mapToLong(each -> each.text().length()).sum();
    } catch (RegistryException missing) {
      // Not kept: the log may yet bring it.
      throw new InvalidPayloadException(String.valueOf(missing.getMessage()));
    }
    try {
      ParsedSchema parsed = schemas.parse(content, false);
      Codec codec = Codec.of(parsed, clock);
      size +=
          parsed instanceof JsonSchema json ? INSTRUCTION_WEIGHT * json.patternInstructions() : 0;
      return new Kept(content, () -> codec, size);
    } catch (RegistryException | InvalidPayloadException wrong) {
      return new Kept(
          content,
          () -> {
            throw new InvalidPayloadException(String.valueOf(wrong.getMessage()));
          },
          size);
    }
  }

  private synchronized void keep(Kept made) {
    Kept former = kept.put(made.content(), made);
    weight += made.weight() - (former == null ? 0 : former.weight());
    while (weight > WEIGHT_MAX && kept.size() > 1) {
      weight -= kept.pollFirstEntry().getValue().weight();
    }
  }
}
