package io.milena.network.protocol;

import io.milena.common.notation.Excerpts;
import io.milena.common.protocol.MessageField;
import java.util.ArrayList;
import java.util.Collection;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.errors.InvalidRequestException;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Message;
import org.apache.kafka.common.requests.RequestHeader;
import org.apache.kafka.common.utils.Utils;
import org.jspecify.annotations.Nullable;

/**
 * The rules for the content of every Kafka request, whether it arrives on a listener or is made for
 * an HTTP client.
 *
 * <ul>
 *   <li>A name is short enough that it, and every name derived from it, can be stored and encoded.
 *   <li>A request names a resource only a few times, because each result may be large.
 *   <li>The messages of a response quote only excerpts of the request.
 * </ul>
 */
public final class RequestRules {

  /** The size in UTF-8 of a group ID, a transactional ID, a client ID or any other name. */
  public static final int NAME_BYTES_MAX = 1024;

  /** How often a request may name the same resource. Kafka responds to each occurrence. */
  static final int REPEATS_MAX = 8;

  /** The strings that may be longer than a name. */
  private static final Map<String, Integer> TEXT_BYTES_MAX =
      Map.of(
          // A member ID begins with a client ID, and the key of a share-partition with a group ID.
          "memberId", 2 * NAME_BYTES_MAX,
          "key", 2 * NAME_BYTES_MAX,
          "coordinatorKeys", 2 * NAME_BYTES_MAX,
          "value", (int) Short.MAX_VALUE,
          "committedMetadata", (int) Short.MAX_VALUE,
          "reason", (int) Short.MAX_VALUE,
          "subscribedTopicRegex", (int) Short.MAX_VALUE,
          "sourceTopicRegex", (int) Short.MAX_VALUE,
          "transactionalIdPattern", (int) Short.MAX_VALUE);

  /** The fields that identify the resource of a list entry. */
  private static final Set<String> RESOURCE_FIELDS =
      Set.of(
          "name",
          "topic",
          "topicName",
          "topicId",
          "groupId",
          "resourceType",
          "resourceName",
          "partition",
          "partitionIndex");

  /**
   * Each entry of Produce and CreateAcls is different data for its resource, and the other handlers
   * ignore repeats. The APIs that only nodes may call are exempt too.
   */
  private static final Set<ApiKeys> MAY_REPEAT =
      EnumSet.of(
          ApiKeys.PRODUCE,
          ApiKeys.CREATE_ACLS,
          ApiKeys.FETCH,
          ApiKeys.METADATA,
          ApiKeys.ADD_PARTITIONS_TO_TXN);

  private RequestRules() {}

  /**
   * Checks a request that was not decoded from bytes.
   *
   * @throws InvalidRequestException if it violates a rule
   */
  public static void check(RequestHeader header, ApiMessage request) {
    String violation = violation(header, request, Integer.MAX_VALUE, Integer.MAX_VALUE);
    if (violation != null) {
      throw new InvalidRequestException(violation);
    }
  }

  /**
   * Returns the message for the first violation of a rule, or null.
   *
   * @param textBytesMax an upper bound of the size of the request's strings
   * @param entries an upper bound of the number of its list entries
   */
  static @Nullable String violation(
      RequestHeader header, ApiMessage request, int textBytesMax, long entries) {
    String clientId = header.clientId();
    if (clientId != null && clientId.indexOf('\uFFFD') >= 0) {
      return "The client ID is not valid UTF-8.";
    }
    String violation = clientId == null ? null : checkLength("clientId", clientId);
    if (violation == null && textBytesMax > NAME_BYTES_MAX) {
      List<String> violations = new ArrayList<>();
      visitStrings(
          request,
          (_, field, text) -> {
            String tooLong = violations.isEmpty() ? checkLength(field.name(), text) : null;
            if (tooLong != null) {
              violations.add(tooLong);
            }
          });
      violation = violations.isEmpty() ? null : violations.getFirst();
    }
    ApiKeys api = header.apiKey();
    if (violation == null
        && entries > REPEATS_MAX
        && !api.clusterAction
        && !MAY_REPEAT.contains(api)) {
      violation = new Repeats().find(request, 0, false);
    }
    return violation;
  }

  private static @Nullable String checkLength(String field, String text) {
    // A character takes at most three bytes.
    if (text.length() <= NAME_BYTES_MAX / 3) {
      return null;
    }
    int sizeBytes = Utils.utf8Length(text);
    int bytesMax = TEXT_BYTES_MAX.getOrDefault(field, NAME_BYTES_MAX);
    return sizeBytes <= bytesMax
        ? null
        : "The field %s has %d bytes, and the limit is %d: '%s'"
            .formatted(field, sizeBytes, bytesMax, Excerpts.of(text));
  }

  /** Shortens the long strings of a request wherever a message of its response quotes them. */
  public static void shortenMessages(ApiMessage request, ApiMessage response) {
    List<String> inputs = new ArrayList<>();
    visitStrings(request, (_, _, text) -> inputs.add(text));
    Excerpts excerpts = new Excerpts(inputs);
    // Many entries can have the same message.
    Map<String, String> shortened = new HashMap<>();
    visitStrings(
        response,
        (owner, field, text) -> {
          if (field.name().endsWith("Message") || field.name().endsWith("Detail")) {
            field.set(owner, shortened.computeIfAbsent(text, excerpts::shorten));
          }
        });
  }

  @FunctionalInterface
  private interface StringVisitor {
    void visit(Message owner, MessageField field, String text);
  }

  private static void visitStrings(Message message, StringVisitor visitor) {
    for (MessageField field : MessageField.of(message.getClass())) {
      if (!field.type().isPrimitive()) {
        visitStrings(message, field, field.get(message), visitor);
      }
    }
  }

  private static void visitStrings(
      Message owner, MessageField field, @Nullable Object value, StringVisitor visitor) {
    switch (value) {
      case String text -> visitor.visit(owner, field, text);
      case Message nested -> visitStrings(nested, visitor);
      case Collection<?> list -> list.forEach(entry -> visitStrings(owner, field, entry, visitor));
      case null, default -> {}
    }
  }

  /**
   * Counts how often a request names each resource. A resource is identified by a 64-bit hash of
   * its own fields and those of its parents. An entry with a list of its own is not counted,
   * because clients may repeat a topic for each of its partitions.
   */
  private static final class Repeats {
    /** The fields of a message that name its resource, and those that are lists. */
    private record Shape(List<MessageField> names, List<MessageField> lists) {}

    private static final ClassValue<Shape> SHAPES =
        new ClassValue<>() {
          @Override
          protected Shape computeValue(Class<?> type) {
            List<MessageField> fields = MessageField.of(type);
            return new Shape(
                fields.stream().filter(it -> RESOURCE_FIELDS.contains(it.name())).toList(),
                fields.stream()
                    .filter(it -> Collection.class.isAssignableFrom(it.type()))
                    .toList());
          }
        };

    private final Map<Long, Integer> counts = new HashMap<>();
    private long anonymousEntries;

    @Nullable String find(Message message, long parent, boolean isEntry) {
      long resource = parent;
      Shape shape = SHAPES.get(message.getClass());
      for (MessageField field : shape.names()) {
        resource = hash(resource, field.get(message));
      }
      // An entry without a name, such as a subtopology, differs from all others.
      boolean isLeaf = isEntry && resource != parent;
      long scope = resource != parent ? resource : hash(parent, --anonymousEntries);
      for (MessageField field : shape.lists()) {
        if (field.get(message) instanceof Collection<?> list) {
          isLeaf &= list.isEmpty();
          long inList = hash(scope, field.name());
          for (Object entry : list) {
            String violation =
                switch (entry) {
                  case Message nested -> find(nested, inList, true);
                  case String _, Integer _ -> count(hash(inList, entry), entry);
                  case null, default -> null;
                };
            if (violation != null) {
              return violation;
            }
          }
        }
      }
      return isLeaf ? count(resource, message) : null;
    }

    private @Nullable String count(long resource, Object entry) {
      return counts.merge(resource, 1, Integer::sum) <= REPEATS_MAX
          ? null
          : "The request has more than %d entries for the same resource. Send only one: %s"
              .formatted(REPEATS_MAX, Excerpts.of(entry.toString()));
    }

    private static long hash(long hash, @Nullable Object value) {
      return switch (value) {
        case String text -> {
          long result = mix(hash, text.length());
          for (int i = 0; i < text.length(); i++) {
            result = mix(result, text.charAt(i));
          }
          yield result;
        }
        case Uuid id -> mix(mix(hash, id.getMostSignificantBits()), id.getLeastSignificantBits());
        case Number number -> mix(hash, number.longValue());
        case null, default -> mix(hash, -1);
      };
    }

    /** Multiplies by 2^64 divided by the golden ratio, as in Fibonacci hashing. */
    private static long mix(long hash, long value) {
      long product = (hash + value + 1) * 0x9E3779B97F4A7C15L;
      return (product ^ (product >>> 32)) + 1;
    }
  }
}
