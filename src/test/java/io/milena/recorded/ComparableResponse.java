package io.milena.recorded;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.lang.reflect.InvocationTargetException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Set;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;

/**
 * Extracts the parts of a response that must be the same for any server: errors, names, partitions,
 * offsets, and the ids that the client sends back. It omits fields that vary between clusters or
 * over time: addresses, epochs, times, human-readable messages, settings and features.
 */
public final class ComparableResponse {

  /** The server-generated ids that clients send back. */
  static final Set<String> IDS = Set.of("clusterId", "topicId", "memberId", "sessionId", "leader");

  private static final Set<String> FACTS =
      Set.of(
          "errorCode",
          "name",
          "topic",
          "topicName",
          "key",
          "groupId",
          "groupState",
          "protocolType",
          "protocolName",
          "generationId",
          "isInternal",
          "partitionIndex",
          "partition",
          "index",
          "offset",
          "baseOffset",
          "lowWatermark",
          "committedOffset",
          "endOffset",
          "lastSequence",
          "resourceType",
          "resourceName");

  /** Fields whose lists depend on the cluster rather than on the request. */
  private static final Set<String> OF_THE_CLUSTER =
      Set.of("brokers", "apiKeys", "supportedFeatures", "finalizedFeatures", "configs", "synonyms");

  private ComparableResponse() {}

  /** Returns the comparable parts of a decoded response. */
  public static JsonNode of(ApiMessage response, int version) {
    return substance(json(response, version));
  }

  /** Returns a message in Kafka's JSON form, with every field under its name. */
  public static JsonNode json(ApiMessage message, int version) {
    try {
      Class<?> converter = Class.forName(message.getClass().getName() + "JsonConverter");
      return (JsonNode)
          converter
              .getMethod("write", message.getClass(), short.class)
              .invoke(null, message, (short) version);
    } catch (InvocationTargetException failure) {
      throw new IllegalArgumentException("v" + version + ": " + message, failure.getCause());
    } catch (ReflectiveOperationException missing) {
      throw new IllegalStateException(missing);
    }
  }

  /**
   * Parses a request from the form that {@link #json} returns. Fields with defaults may be omitted.
   */
  public static ApiMessage request(ApiKeys api, int version, String json) throws Exception {
    Class<?> type = api.messageType.newRequest().getClass();
    return (ApiMessage)
        Class.forName(type.getName() + "JsonConverter")
            .getMethod("read", JsonNode.class, short.class)
            .invoke(null, new ObjectMapper().readTree(json), (short) version);
  }

  private static JsonNode substance(JsonNode node) {
    if (node.isArray()) {
      List<JsonNode> elements = new ArrayList<>();
      node.forEach(element -> {
        if (!isInternal(element.path("name")) && !isInternal(element.path("resourceName"))) {
          elements.add(substance(element));
        }
      });
      elements.removeIf(element -> element.isObject() && element.isEmpty());
      elements.sort(Comparator.comparing(ComparableResponse::withoutIds));
      return JsonNodeFactory.instance.arrayNode().addAll(elements);
    }
    if (!node.isObject()) {
      return node;
    }
    ObjectNode result = JsonNodeFactory.instance.objectNode();
    node.properties()
        .forEach(field -> {
          String name = field.getKey();
          JsonNode value = field.getValue();
          boolean counts =
              value.isValueNode()
                  ? FACTS.contains(name) || IDS.contains(name)
                  : isList(name, value);
          if (counts) {
            result.set(name, substance(value));
          }
        });
    return result;
  }

  /**
   * Returns whether a topic is internal. These are ignored because they depend on earlier group
   * use.
   */
  private static boolean isInternal(JsonNode topic) {
    return topic.asText().startsWith("__");
  }

  /** Returns whether a field is a list of objects, as opposed to bytes or node ids. */
  private static boolean isList(String name, JsonNode value) {
    return !OF_THE_CLUSTER.contains(name)
        && (value.isObject() || value.isEmpty() || value.path(0).isObject());
  }

  private static String withoutIds(JsonNode node) {
    return node instanceof ObjectNode object
        ? object.deepCopy().remove(IDS).toString()
        : node.toString();
  }
}
