package io.milena.fuzz;

import static io.milena.fuzz.FuzzCluster.TENANT_TOPIC;
import static io.milena.fuzz.Mutations.pick;
import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.milena.fuzz.FuzzRequest.Response;
import io.milena.fuzz.Mutations.Kind;
import io.milena.fuzz.Mutations.LongList;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.TreeSet;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.protocol.types.BoundField;
import org.apache.kafka.common.protocol.types.CompactArrayOf;
import org.apache.kafka.common.protocol.types.Schema;
import org.apache.kafka.common.protocol.types.Struct;
import org.apache.kafka.common.protocol.types.TaggedFields;
import org.apache.kafka.common.protocol.types.Type;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.apache.kafka.common.utils.internals.ByteUtils;

/**
 * Generates Kafka requests from the schemas of kafka-clients. It knows plausible values by the name
 * of a field, and learns the IDs and epochs that responses assign, so that requests pass the first
 * checks of a handler. It has almost no knowledge of single APIs.
 */
final class KafkaRequests {

  /** The fields of responses that later requests repeat. */
  private static final Set<String> LEARNED =
      Set.of(
          "member_id",
          "member_epoch",
          "generation_id",
          "producer_id",
          "producer_epoch",
          "subscription_id",
          "client_instance_id");

  private static final String USUALLY_EMPTY =
      "assignments|.*_tasks|task_.*offsets|topic_partitions|forgotten.*|.*_filters?|.*_regex"
          + "|acknowledgement_batches|state_changelog_topics|repartition_.*|copartition_groups";
  private static final String USUALLY_NULL =
      ".*instance_id|.*regex|.*_pattern|rack_id|cluster_id|protocol_name|owner_.*";

  /**
   * Each request has its own seed. Its choices therefore do not depend on how often earlier
   * requests were retried, or on what was learned from their responses.
   */
  private final Random seeds;

  private final Random random = new Random();
  private final Uuid topicId;
  private final Map<String, Object> learned = new HashMap<>();
  private final ByteBuffer out = ByteBuffer.allocate(8 * FuzzRequest.BYTES_MAX);
  private Mutations mutations;
  private String family;
  private boolean isPlain;
  private boolean createsOrDeletesTopics;
  private String error;

  /** The long list whose current entry has no key yet, and the index of that entry. */
  private LongList unkeyed;

  private int entryIndex;

  KafkaRequests(Random seeds, Uuid topicId) {
    this.seeds = seeds;
    this.topicId = topicId;
  }

  /**
   * Returns a request.
   *
   * @param isAuthenticated whether the node must respond instead of closing the connection
   * @param isPlain whether to send a valid request, which creates the state that others need
   */
  FuzzRequest next(
      ApiKeys api,
      short version,
      KafkaConnection connection,
      boolean isAuthenticated,
      boolean isPlain) {
    random.setSeed(isPlain ? 0 : seeds.nextLong());
    Schema schema = api.messageType.requestSchemas()[version];
    Map<Kind, List<String>> fields = new EnumMap<>(Kind.class);
    collect("", schema, fields);
    if (random.nextInt(4) == 0) {
      fields.computeIfAbsent(Kind.TEXT, _ -> new ArrayList<>()).add("client_id");
    }
    mutations = new Mutations(isPlain ? Map.of() : fields, random);
    this.isPlain = isPlain;
    return encode(api, version, connection, isAuthenticated);
  }

  /**
   * Returns a valid and an invalid request with colliding names for each text field and each list
   * that contains it. Kafka's classes build the response to the invalid one.
   */
  List<FuzzRequest> withCollidingNames(ApiKeys api, short version, KafkaConnection connection) {
    Map<Kind, List<String>> fields = new EnumMap<>(Kind.class);
    collect("", api.messageType.requestSchemas()[version], fields);
    isPlain = true;
    List<FuzzRequest> requests = new ArrayList<>();
    for (String list : fields.getOrDefault(Kind.LIST, List.of())) {
      for (String text : fields.getOrDefault(Kind.TEXT, List.of())) {
        if (text.startsWith(list + "[]")) {
          mutations = new Mutations(list, text);
          requests.add(encode(api, version, connection, true));
          mutations.invalidate();
          requests.add(encode(api, version, connection, true));
        }
      }
    }
    return requests;
  }

  private FuzzRequest encode(
      ApiKeys api, short version, KafkaConnection connection, boolean isAuthenticated) {
    createsOrDeletesTopics = api == ApiKeys.CREATE_TOPICS || api == ApiKeys.DELETE_TOPICS;
    // A group has one type, so each family of APIs gets a group of its own.
    family = api.name.replaceAll("^.*(Share|Streams|ConsumerGroup).*$|^.*$", "$1");

    out.clear().putInt(0).putShort(api.id).putShort(version).putInt(0);
    write("client_id", "client_id", Type.NULLABLE_STRING);
    if (api.requestHeaderVersion(version) >= 2) {
      out.put((byte) 0);
    }
    write("", "", api.messageType.requestSchemas()[version]);
    byte[] frame = Arrays.copyOf(out.putInt(0, out.position() - 4).array(), out.position());
    // A failed authentication ends the connection, and so does a failure with acks=0.
    boolean mayClose =
        !isAuthenticated || api.name.startsWith("Sasl") || mutations.isMutated("/acks");
    return new FuzzRequest(
        api.name,
        "v" + version + " " + mutations,
        frame.length,
        () -> {
          try (var _ = mayClose ? connection : null) {
            return inspect(api, version, connection.call(api, version, frame));
          } catch (IOException closed) {
            return mayClose || Thread.currentThread().isInterrupted()
                ? Response.NONE
                : new Response(
                    0, "no response", List.of("closes the connection instead of responding"));
          }
        });
  }

  private static void collect(String path, Type type, Map<Kind, List<String>> fields) {
    if (type instanceof Schema schema) {
      for (BoundField field : schema.fields()) {
        collect(path + "/" + field.def.name, field.def.type, fields);
      }
    } else if (type.isArray()) {
      fields.computeIfAbsent(Kind.LIST, _ -> new ArrayList<>()).add(path);
      collect(path + "[]", type.arrayElementType().orElseThrow(), fields);
    } else if (type.toString().matches(".*(STRING|BYTES)")) {
      fields.computeIfAbsent(Kind.TEXT, _ -> new ArrayList<>()).add(path);
    } else if (type.toString().matches("U?INT\\d+|FLOAT64")) {
      fields.computeIfAbsent(Kind.NUMBER, _ -> new ArrayList<>()).add(path);
    }
  }

  private void write(String path, String name, Type type) {
    if (type instanceof Schema schema) {
      boolean isNull =
          schema.isNullable()
              && (name.equals("topology") == isUnusual())
              && !isMutatedBelow(path, type);
      if (schema.isNullable()) {
        out.put((byte) (isNull ? -1 : 1));
      }
      for (BoundField field : isNull ? new BoundField[0] : schema.fields()) {
        write(path + "/" + field.def.name, field.def.name, field.def.type);
      }
    } else if (type instanceof TaggedFields) {
      out.put((byte) 0);
    } else if (type.isArray()) {
      writeList(path, name, type);
    } else {
      writeValue(path, name, type);
    }
  }

  private void writeList(String path, String name, Type type) {
    LongList list = mutations.list(path);
    boolean isCompact = type instanceof CompactArrayOf;
    if (list == null && type.isNullable() && isUnusual() && !isMutatedBelow(path, type)) {
      writeLength(-1, isCompact, Integer.BYTES);
      return;
    }
    int start = out.position();
    int size = list != null ? list.size() : isUsuallyEmpty(path, name, type) ? 0 : 1;
    long seed = random.nextLong();
    int count = 0;
    for (; count < size && (count == 0 || out.position() < FuzzRequest.BYTES_MAX); count++) {
      if (list != null) {
        // The entries differ only in their keys.
        random.setSeed(seed);
        unkeyed = list;
        entryIndex = count;
      }
      write(path + "[]", name, type.arrayElementType().orElseThrow());
    }
    if (list != null) {
      unkeyed = null;
    }
    byte[] entries = Arrays.copyOfRange(out.array(), start, out.position());
    out.position(start);
    writeLength(count, isCompact, Integer.BYTES);
    out.put(entries);
  }

  private boolean isUsuallyEmpty(String path, String name, Type type) {
    return name.matches(USUALLY_EMPTY) && !isMutatedBelow(path, type) && !isUnusual();
  }

  /** Returns whether a field that is not mutated gets its less likely value. */
  private boolean isUnusual() {
    return !isPlain && random.nextInt(8) == 0;
  }

  private boolean isMutatedBelow(String path, Type type) {
    Map<Kind, List<String>> fields = new EnumMap<>(Kind.class);
    collect(path, type, fields);
    return fields.values().stream().flatMap(List::stream).anyMatch(mutations::isMutated);
  }

  private void writeValue(String path, String name, Type type) {
    String kind = type.toString();
    boolean isCompact = kind.startsWith("COMPACT");
    boolean isKey = unkeyed != null && mutations.mayBeKey(path);
    if (kind.endsWith("STRING")) {
      String text = mutations.text(path, plausibleText(path, name));
      boolean isNull =
          type.isNullable()
              && !mutations.isMutated(path)
              && !isKey
              && name.matches(USUALLY_NULL) != isUnusual();
      if (isKey) {
        text = takeKey().key(text.substring(0, Math.min(text.length(), 32_000)), entryIndex);
      }
      writeLength(isNull ? -1 : text.length(), isCompact, Short.BYTES);
      out.put(isNull ? new byte[0] : text.getBytes(ISO_8859_1));
    } else if (kind.endsWith("BYTES")) {
      byte[] bytes = mutations.text(path, "").getBytes(ISO_8859_1);
      writeLength(bytes.length, isCompact, Integer.BYTES);
      out.put(bytes);
    } else if (kind.endsWith("RECORDS")) {
      var records = MemoryRecords.withRecords(Compression.NONE, new SimpleRecord(new byte[1]));
      writeLength(records.sizeInBytes(), isCompact, Integer.BYTES);
      out.put(records.buffer());
    } else if (type == Type.UUID) {
      Uuid id = learned.get(family + name) instanceof Uuid known ? known : topicId;

      int key = isKey ? takeKey().key(0, entryIndex) : 0;
      out.putLong(id.getMostSignificantBits()).putLong(id.getLeastSignificantBits() ^ key);
    } else if (type == Type.BOOLEAN) {
      // Creating thousands of topics is expensive work that the tenant is allowed to request.
      boolean isForced = name.equals("validate_only") && mutations.hasLongList();
      out.put((byte) (isForced || isUnusual() ? 1 : 0));
    } else if (type == Type.FLOAT64) {
      out.putDouble((double) mutations.number(path, 1 << 30, Long.SIZE));
    } else {
      int bits = Integer.parseInt(kind.replaceAll("\\D", ""));
      long number = mutations.number(path, plausibleNumber(name), bits);
      if (isKey && bits >= Integer.SIZE) {
        number = takeKey().key((int) number, entryIndex);
      }
      for (int shift = bits - Byte.SIZE; shift >= 0; shift -= Byte.SIZE) {
        out.put((byte) (number >> shift));
      }
    }
  }

  private LongList takeKey() {
    LongList list = unkeyed;
    unkeyed = null;
    return list;
  }

  private void writeLength(int length, boolean isCompact, int bytes) {
    if (isCompact) {
      ByteUtils.writeUnsignedVarint(length + 1, out);
    } else if (bytes == Short.BYTES) {
      out.putShort((short) length);
    } else {
      out.putInt(length);
    }
  }

  private String plausibleText(String path, String name) {
    if (!isUnusual() && learned.get(family + name) instanceof String known) {
      return known;
    }
    if (path.matches(".*configs\\[]/name|.*configuration_keys.*")) {
      return "retention.ms";
    }
    if (path.endsWith("ops[]/key")) {
      return "producer_byte_rate";
    }
    return switch (name) {
      case "member_id" -> family.isEmpty() ? "" : new Uuid(1, 1).toString();
      case "group_id", "group_ids", "groups", "groups_names" -> TENANT_TOPIC + family;
      case "value" -> "86400000";
      case "protocol_type" -> "consumer";
      case "server_assignor" -> "uniform";
      case "principal_type", "owner_principal_type" -> "User";
      case "principal", "principal_filter" -> "User:" + TENANT_TOPIC;
      case "entity_type" -> "user";
      case "mechanism" -> "PLAIN";
      // The tenant may create and delete the second topic, but not the first.
      default ->
          path.contains("topic") && isUnusual() != createsOrDeletesTopics
              ? TENANT_TOPIC + "-new"
              : TENANT_TOPIC;
    };
  }

  private long plausibleNumber(String name) {
    String learnedName = name.replaceAll("v3_and_below_|_or_member_epoch", "");
    if (!isUnusual() && learned.get(family + learnedName) instanceof Number known) {
      return known.longValue();
    }
    if (name.matches("(session|rebalance|transaction)_timeout_ms")
        || (isPlain && name.equals("timeout_ms"))) {
      return 6_000;
    } else if (name.endsWith("_ms")) {
      return 50;
    } else if (name.matches(".*(max_bytes|_limit|max_records|batch_size)")) {
      return 10_000;
    } else if (name.matches(
        "replica_id|producer_id|producer_epoch|generation_id.*|.*leader_epoch")) {
      return -1;
    } else if (name.matches(
        "acks|num_partitions|replication_factor|count|broker_ids|replicas|endpoint_type")) {
      return 1;
    } else if (name.matches("resource_type.*")) {
      return isUnusual() ? pick(List.of(3, 4, 8, 16, 32), random) : 2;
    }
    return name.matches(".*(type|types|operation|level|mechanism)") && isUnusual()
        ? 1 + random.nextInt(3)
        : 0;
  }

  private Response inspect(ApiKeys api, short version, ByteBuffer body) {
    int sizeBytes = body.remaining();
    Set<String> problems = new TreeSet<>();
    error = "";
    // ApiVersions responds in version 0 if it rejects the version.
    if (api != ApiKeys.API_VERSIONS) {
      inspect("", api.messageType.responseSchemas()[version].read(body), problems);
    }
    return new Response(sizeBytes, error, List.copyOf(problems));
  }

  private void inspect(String name, Object value, Set<String> problems) {
    switch (value) {
      case Struct struct -> {
        for (BoundField field : struct.schema().fields()) {
          if (!(field.def.type instanceof TaggedFields)) {
            inspect(field.def.name, struct.get(field), problems);
          }
        }
      }
      case Object[] entries -> Arrays.stream(entries).forEach(e -> inspect(name, e, problems));
      case String message
          when name.matches(".*(message|detail)")
              && Mutations.quotesLongText(message.getBytes(UTF_8)) ->
          problems.add("quotes a long input in a message");
      case Short code when name.endsWith("error_code") -> {
        if (error.isEmpty() && code != Errors.NONE.code()) {
          error = Errors.forCode(code).name();
        }
        if (Errors.forCode(code).name().matches("UNKNOWN_MEMBER_ID|FENCED_.*")) {
          learned.keySet().removeIf(key -> key.matches(family + "(member|generation)_.*"));
        }
        if (code == Errors.UNKNOWN_SERVER_ERROR.code()) {
          problems.add("responds with UNKNOWN_SERVER_ERROR");
        }
      }
      case null -> {}
      default -> {
        // A failed response has placeholders, except for the member ID that a join must repeat.
        boolean isAssigned =
            value instanceof String text ? text.matches("[ -~]{1,100}") : error.isEmpty();
        if (LEARNED.contains(name) && isAssigned) {
          learned.put(family + name, value);
        }
      }
    }
  }
}
