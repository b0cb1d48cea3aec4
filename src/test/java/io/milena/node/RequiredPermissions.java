package io.milena.node;

import io.milena.broker.FilledRequest;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.apache.kafka.common.requests.AbstractResponse;

/**
 * A row in the table of permissions that each API requires. Each request refers to one topic, group
 * or transactional ID.
 *
 * @param range the versions, such as "4-14" or "6"; empty for all versions
 * @param fields the request fields, as "NAME=VALUE NAME=VALUE"
 * @param needed a map from each permission, such as "READ TOPIC", to the resource type whose
 *     authorization fails without it, or to {@link #NOTHING}
 */
public record RequiredPermissions(
    ApiKeys api, String range, String fields, Map<String, String> needed) {

  /**
   * The columns are the API and its versions (all by default), the request fields and the
   * permissions. A client that lacks a permission gets the authorization error for the resource
   * type after the arrow, by default the permission's own type. NOTHING means that the response
   * omits the resource instead.
   */
  private static final String TABLE =
      """
      PRODUCE                       | records=plain                    | WRITE TOPIC
      PRODUCE                       | records=transactional            | WRITE TRANSACTIONAL_ID, WRITE TOPIC
      FETCH                         | fetch_offset=-1 replica_id=-1    | READ TOPIC
      FETCH 4-14                    | fetch_offset=-1 replica_id=1     | CLUSTER_ACTION CLUSTER -> TOPIC
      SHARE_FETCH                   | share_session_epoch=0 max_wait_ms=0 max_records=1 acknowledgement_batches=empty forgotten_topics_data=empty | READ GROUP, READ TOPIC
      SHARE_ACKNOWLEDGE             |                                  | READ GROUP
      LIST_OFFSETS                  | replica_id=-1                    | DESCRIBE TOPIC
      OFFSET_FOR_LEADER_EPOCH       |                                  | DESCRIBE TOPIC
      OFFSET_FOR_LEADER_EPOCH       |                                  | CLUSTER_ACTION CLUSTER -> TOPIC
      DELETE_RECORDS                |                                  | DELETE TOPIC
      DESCRIBE_PRODUCERS            |                                  | READ TOPIC
      METADATA                      | topic_id=none                    | DESCRIBE TOPIC
      METADATA 12-13                |                                  | DESCRIBE TOPIC
      METADATA 1-13                 | topics=null                      | DESCRIBE TOPIC -> NOTHING
      DESCRIBE_TOPIC_PARTITIONS     | cursor=null                      | DESCRIBE TOPIC
      DESCRIBE_TOPIC_PARTITIONS     | cursor=null topics=empty         | DESCRIBE TOPIC -> NOTHING
      CREATE_TOPICS                 |                                  | CREATE TOPIC
      CREATE_TOPICS                 |                                  | CREATE CLUSTER -> TOPIC
      DELETE_TOPICS                 | topic_id=none                    | DELETE TOPIC
      DELETE_TOPICS                 | topic_id=none                    | DELETE CLUSTER -> TOPIC
      DELETE_TOPICS 6               | name=null                        | DELETE TOPIC
      CREATE_PARTITIONS             |                                  | ALTER TOPIC
      ELECT_LEADERS                 |                                  | ALTER CLUSTER
      ALTER_PARTITION_REASSIGNMENTS |                                  | ALTER CLUSTER
      LIST_PARTITION_REASSIGNMENTS  |                                  | DESCRIBE CLUSTER
      DESCRIBE_CONFIGS              | resource_type=2                  | DESCRIBE_CONFIGS TOPIC
      DESCRIBE_CONFIGS              | resource_type=4                  | DESCRIBE_CONFIGS CLUSTER
      DESCRIBE_CONFIGS              | resource_type=8                  | DESCRIBE_CONFIGS CLUSTER
      DESCRIBE_CONFIGS              | resource_type=16                 | DESCRIBE_CONFIGS CLUSTER
      DESCRIBE_CONFIGS              | resource_type=32                 | DESCRIBE_CONFIGS GROUP
      ALTER_CONFIGS                 | resource_type=2                  | ALTER_CONFIGS TOPIC
      ALTER_CONFIGS                 | resource_type=4                  | ALTER_CONFIGS CLUSTER
      ALTER_CONFIGS                 | resource_type=32                 | ALTER_CONFIGS GROUP
      INCREMENTAL_ALTER_CONFIGS     | resource_type=2                  | ALTER_CONFIGS TOPIC
      INCREMENTAL_ALTER_CONFIGS     | resource_type=4                  | ALTER_CONFIGS CLUSTER
      INCREMENTAL_ALTER_CONFIGS     | resource_type=8                  | ALTER_CONFIGS CLUSTER
      INCREMENTAL_ALTER_CONFIGS     | resource_type=16                 | ALTER_CONFIGS CLUSTER
      INCREMENTAL_ALTER_CONFIGS     | resource_type=32                 | ALTER_CONFIGS GROUP
      LIST_CONFIG_RESOURCES         | resource_types=empty             | DESCRIBE_CONFIGS CLUSTER
      FIND_COORDINATOR              | key_type=0                       | DESCRIBE GROUP
      FIND_COORDINATOR 1-6          | key_type=1                       | DESCRIBE TRANSACTIONAL_ID
      JOIN_GROUP                    |                                  | READ GROUP
      SYNC_GROUP                    |                                  | READ GROUP
      HEARTBEAT                     |                                  | READ GROUP
      LEAVE_GROUP                   |                                  | READ GROUP
      CONSUMER_GROUP_HEARTBEAT      |                                  | READ GROUP, DESCRIBE TOPIC
      CONSUMER_GROUP_DESCRIBE       |                                  | DESCRIBE GROUP
      STREAMS_GROUP_HEARTBEAT       |                                  | READ GROUP, DESCRIBE TOPIC
      STREAMS_GROUP_DESCRIBE        |                                  | DESCRIBE GROUP
      STREAMS_GROUP_TOPOLOGY_DESCRIPTION_UPDATE |                      | READ GROUP
      OFFSET_COMMIT                 |                                  | READ GROUP, READ TOPIC
      OFFSET_FETCH                  |                                  | DESCRIBE GROUP, DESCRIBE TOPIC
      OFFSET_FETCH 2-7              | topics=null                      | DESCRIBE GROUP, DESCRIBE TOPIC -> NOTHING
      OFFSET_DELETE                 |                                  | DELETE GROUP, READ TOPIC
      DESCRIBE_GROUPS               |                                  | DESCRIBE GROUP
      LIST_GROUPS                   | states_filter=empty types_filter=empty | DESCRIBE GROUP -> NOTHING
      LIST_GROUPS                   | states_filter=empty types_filter=empty | DESCRIBE CLUSTER -> NOTHING
      DELETE_GROUPS                 |                                  | DELETE GROUP
      SHARE_GROUP_HEARTBEAT         |                                  | READ GROUP, DESCRIBE TOPIC
      SHARE_GROUP_DESCRIBE          |                                  | DESCRIBE GROUP
      DESCRIBE_SHARE_GROUP_OFFSETS  |                                  | DESCRIBE GROUP, DESCRIBE TOPIC
      ALTER_SHARE_GROUP_OFFSETS     |                                  | READ GROUP, READ TOPIC
      DELETE_SHARE_GROUP_OFFSETS    |                                  | DELETE GROUP, READ TOPIC
      INITIALIZE_SHARE_GROUP_STATE  |                                  | CLUSTER_ACTION CLUSTER
      READ_SHARE_GROUP_STATE        |                                  | CLUSTER_ACTION CLUSTER
      WRITE_SHARE_GROUP_STATE       |                                  | CLUSTER_ACTION CLUSTER
      DELETE_SHARE_GROUP_STATE      |                                  | CLUSTER_ACTION CLUSTER
      READ_SHARE_GROUP_STATE_SUMMARY |                                 | CLUSTER_ACTION CLUSTER
      INIT_PRODUCER_ID              | transactional_id=null            | IDEMPOTENT_WRITE CLUSTER
      INIT_PRODUCER_ID              | transactional_id=null            | WRITE TOPIC -> CLUSTER
      INIT_PRODUCER_ID              | producer_id=-1 producer_epoch=-1 | WRITE TRANSACTIONAL_ID
      ADD_PARTITIONS_TO_TXN 0-3     |                                  | WRITE TRANSACTIONAL_ID, WRITE TOPIC
      ADD_PARTITIONS_TO_TXN 4-5     |                                  | CLUSTER_ACTION CLUSTER
      ADD_OFFSETS_TO_TXN            |                                  | WRITE TRANSACTIONAL_ID, READ GROUP
      TXN_OFFSET_COMMIT             |                                  | WRITE TRANSACTIONAL_ID, READ GROUP, READ TOPIC
      END_TXN                       |                                  | WRITE TRANSACTIONAL_ID
      WRITE_TXN_MARKERS             |                                  | ALTER CLUSTER
      WRITE_TXN_MARKERS             |                                  | CLUSTER_ACTION CLUSTER
      DESCRIBE_TRANSACTIONS         |                                  | DESCRIBE TRANSACTIONAL_ID
      LIST_TRANSACTIONS             | state_filters=empty producer_id_filters=empty duration_filter=-1 | DESCRIBE TRANSACTIONAL_ID -> NOTHING
      DESCRIBE_CLUSTER              | endpoint_type=1                  |
      DESCRIBE_LOG_DIRS 3-5         |                                  | DESCRIBE CLUSTER
      ALTER_REPLICA_LOG_DIRS        |                                  | ALTER CLUSTER
      DESCRIBE_QUORUM               |                                  | DESCRIBE CLUSTER
      ADD_RAFT_VOTER                |                                  | ALTER CLUSTER
      REMOVE_RAFT_VOTER             |                                  | ALTER CLUSTER
      UNREGISTER_BROKER             | broker_id=99                     | ALTER CLUSTER
      UNREGISTER_CONTROLLER         | controller_id=99                 | ALTER CLUSTER
      UPDATE_FEATURES               |                                  | ALTER CLUSTER
      DESCRIBE_ACLS                 | resource_type_filter=2 pattern_type_filter=3 operation=3 permission_type=3 | DESCRIBE CLUSTER
      CREATE_ACLS                   | resource_type=2 resource_pattern_type=3 operation=3 permission_type=3 | ALTER CLUSTER
      DELETE_ACLS                   | resource_type_filter=2 pattern_type_filter=3 operation=3 permission_type=3 | ALTER CLUSTER
      DESCRIBE_CLIENT_QUOTAS        |                                  | DESCRIBE_CONFIGS CLUSTER
      DESCRIBE_USER_SCRAM_CREDENTIALS |                                | DESCRIBE CLUSTER
      ALTER_CLIENT_QUOTAS           |                                  | ALTER_CONFIGS CLUSTER
      ALTER_USER_SCRAM_CREDENTIALS  |                                  | ALTER CLUSTER
      CREATE_DELEGATION_TOKEN       |                                  |
      RENEW_DELEGATION_TOKEN        |                                  |
      EXPIRE_DELEGATION_TOKEN       |                                  |
      DESCRIBE_DELEGATION_TOKEN     |                                  |
      GET_TELEMETRY_SUBSCRIPTIONS   |                                  |
      PUSH_TELEMETRY                |                                  |
      API_VERSIONS                  |                                  |
      SASL_HANDSHAKE                |                                  |
      SASL_AUTHENTICATE             |                                  |
      """;

  private static final Set<Errors> REFUSALS =
      EnumSet.of(
          Errors.TOPIC_AUTHORIZATION_FAILED,
          Errors.GROUP_AUTHORIZATION_FAILED,
          Errors.CLUSTER_AUTHORIZATION_FAILED,
          Errors.TRANSACTIONAL_ID_AUTHORIZATION_FAILED);

  /** The name of the topic, the group and the transactional ID. */
  public static final String NAME = "guarded";

  private static final SimpleRecord RECORD = new SimpleRecord(1, "key".getBytes(), null);

  /** Indicates that the response omits the resource instead of returning an authorization error. */
  public static final String NOTHING = "NOTHING";

  public static List<RequiredPermissions> all() {
    return TABLE.lines().map(RequiredPermissions::parse).toList();
  }

  private static RequiredPermissions parse(String line) {
    String[] columns = line.split(" *\\| *", -1);
    Map<String, String> needed = new HashMap<>();
    for (String right : columns[2].isEmpty() ? new String[0] : columns[2].split(", ")) {
      String[] parts = right.split(" -> ");
      needed.put(parts[0], parts.length > 1 ? parts[1] : parts[0].split(" ")[1]);
    }
    String[] api = columns[0].split(" ");
    return new RequiredPermissions(
        ApiKeys.valueOf(api[0]), api.length > 1 ? api[1] : "", columns[1], needed);
  }

  /** Returns the versions that this row covers, given the oldest and newest supported versions. */
  public List<Integer> versions(int oldest, int newest) {
    List<Integer> ends =
        range.isEmpty()
            ? List.of(oldest, newest)
            : Stream.of(range.split("-")).map(Integer::valueOf).toList();
    return IntStream.rangeClosed(ends.getFirst(), ends.getLast()).boxed().toList();
  }

  public ApiMessage request(int version, Uuid topicId) {
    Map<String, Object> values = new HashMap<>();
    values.put("topic_id", topicId);
    values.put("timeout_ms", 5_000);
    values.put("acks", -1);
    for (String field : fields.isEmpty() ? new String[0] : fields.split(" ")) {
      String[] parts = field.split("=");
      values.put(
          parts[0],
          switch (parts[1]) {
            case "null" -> null;
            case "none" -> Uuid.ZERO_UUID;
            case "empty" -> new Object[0];
            case "plain" -> MemoryRecords.withRecords(Compression.NONE, RECORD);
            case "transactional" ->
                MemoryRecords.withTransactionalRecords(Compression.NONE, 1, (short) 0, 0, RECORD);
            default -> Integer.valueOf(parts[1]);
          });
    }
    return FilledRequest.of(api, version, NAME, values);
  }

  /** Returns the authorization errors in a response. */
  public static Set<Errors> authorizationErrors(AbstractResponse response) {
    Set<Errors> errors = EnumSet.noneOf(Errors.class);
    errors.addAll(response.errorCounts().keySet());
    errors.retainAll(REFUSALS);
    return errors;
  }
}
