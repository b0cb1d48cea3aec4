package io.milena.schema;

import io.milena.common.Clock;
import io.milena.schema.payload.Codec;
import io.milena.schema.payload.InvalidPayloadException;
import io.milena.schema.type.JsonSchema;
import io.milena.schema.type.ParsedSchema;
import io.milena.schema.type.ProtobufSchema;
import java.util.LinkedHashMap;
import java.util.function.Supplier;

/**
 * A cache of the codecs of recently used schemas. Creating a codec takes far longer than reading a
 * record. This class is thread-safe.
 */
public final class Codecs {

  /**
   * The maximum total size of the cached schemas, in characters. A parsed schema takes about ten
   * bytes per character.
   */
  private static final long WEIGHT_MAX = 2_000_000;

  private static final int WEIGHT_MIN = 500;
  private static final int INSTRUCTION_WEIGHT = 5;

  /** A field of about 15 characters gains about 300 bytes when its message is first converted. */
  private static final int PROTOBUF_WEIGHT = 3;

  private final Clock clock;

  /** The cache entries, least recently used first. Guarded by this. */
  private final LinkedHashMap<SchemaContent, CacheEntry> cache =
      new LinkedHashMap<>(16, 0.75f, true);

  private long weight;

  /**
   * A cache entry.
   *
   * @param content the schema, compared by identity: an equal schema that is registered after a
   *     deletion may reference different schemas
   * @param codec throws if the schema is unusable, so that the failure is cached and not retried
   *     for every record
   */
  private record CacheEntry(SchemaContent content, Supplier<Codec> codec, long weight) {}

  /**
   * @param clock the clock for validation timeouts
   */
  public Codecs(Clock clock) {
    this.clock = clock;
  }

  /**
   * Returns the codec for a schema of the registry.
   *
   * @throws InvalidPayloadException if the schema cannot be used
   */
  @SuppressWarnings("ReferenceEquality")
  public Codec of(Registry registry, SchemaContent content) {
    CacheEntry found;
    synchronized (this) {
      found = cache.get(content);
    }
    if (found == null || found.content() != content) {
      found = make(new Schemas(registry), content);
      put(found);
    }
    return found.codec().get();
  }

  private CacheEntry make(Schemas schemas, SchemaContent content) {
    long size = (long) WEIGHT_MIN + content.text().length();
    try {
      size += schemas.referred(content).stream().mapToLong(each -> each.text().length()).sum();
    } catch (RegistryException missing) {
      // This failure is not cached, because the referenced schema may still arrive in the log.
      throw new InvalidPayloadException(String.valueOf(missing.getMessage()));
    }
    try {
      ParsedSchema parsed = schemas.parse(content, false);
      Codec codec = Codec.of(parsed, clock);
      if (parsed instanceof JsonSchema json) {
        size += INSTRUCTION_WEIGHT * json.patternInstructions();
      } else if (parsed instanceof ProtobufSchema) {
        size *= PROTOBUF_WEIGHT;
      }
      return new CacheEntry(content, () -> codec, size);
    } catch (RegistryException | InvalidPayloadException wrong) {
      return new CacheEntry(
          content,
          () -> {
            throw new InvalidPayloadException(String.valueOf(wrong.getMessage()));
          },
          size);
    }
  }

  private synchronized void put(CacheEntry created) {
    CacheEntry previous = cache.put(created.content(), created);
    weight += created.weight() - (previous == null ? 0 : previous.weight());
    while (weight > WEIGHT_MAX && cache.size() > 1) {
      weight -= cache.pollFirstEntry().getValue().weight();
    }
  }
}
