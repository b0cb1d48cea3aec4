package io.milena.http;

import static org.assertj.core.api.Assertions.assertThat;

import io.milena.node.Await;
import io.milena.node.TestNode;
import io.milena.schema.SchemaContent;
import io.milena.schema.SchemaGuid;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.GroupState;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.acl.AccessControlEntry;
import org.apache.kafka.common.acl.AclBinding;
import org.apache.kafka.common.acl.AclBindingFilter;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.Resource;
import org.apache.kafka.common.resource.ResourcePattern;
import org.apache.kafka.common.resource.ResourceType;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Verifies the permissions that each HTTP resource requires: all those in its table row, and no
 * others.
 */
@Timeout(240)
class HttpPermissionsTest {

  /**
   * The columns are the route as the Router declares it, the query, the body and the required
   * permissions. A user who lacks one is denied; with NOTHING, the response omits the resource
   * instead. LOGIN marks information that Kafka gives to every authenticated user, and OPEN marks
   * resources that reveal nothing about the cluster. The SQL resources need only a LOGIN, because
   * each statement runs with the permissions of its user.
   */
  private static final String TABLE =
      """
      GET /                                                   | | | OPEN
      GET /health                                             | | | OPEN
      GET /health/live                                        | | | OPEN
      GET /health/ready                                       | | | OPEN
      GET /health/safe-to-stop                                | | | OPEN
      GET /openapi.json                                       | | | OPEN
      GET /console                                            | | | OPEN
      GET /console/{file}                                     | | | OPEN
      GET /console/{folder}/{file}                            | | | OPEN
      GET /login                                              | | | OPEN
      POST /login/begin                                       | | | OPEN
      POST /login/complete                                    | | | OPEN
      POST /login/renew                                       | | | OPEN
      POST /login/end                                         | | | OPEN
      GET /session                                            | | | LOGIN
      GET /live/cluster                                       | follow=false | | DESCRIBE CLUSTER
      GET /live/findings                                      | follow=false | | DESCRIBE CLUSTER
      GET /live/topics                                        | follow=false | | DESCRIBE TOPIC -> NOTHING
      GET /live/topics/{topic}                                | follow=false | | DESCRIBE TOPIC, DESCRIBE GROUP -> NOTHING
      GET /live/groups                                        | follow=false | | DESCRIBE GROUP -> NOTHING, DESCRIBE TOPIC -> NOTHING
      GET /live/groups/{group}                                | follow=false | | DESCRIBE GROUP, DESCRIBE TOPIC -> NOTHING
      GET /live/changes                                       | follow=false | | LOGIN
      POST /v3/clusters/{cluster_id}/leaders:elect            | | | ALTER CLUSTER
      POST /v3/clusters/{cluster_id}/topics/{topic_name}/partitions/{partition_id}/leader:elect | | | ALTER CLUSTER
      GET /metrics                                            | | | DESCRIBE CLUSTER
      GET /cluster                                            | | | DESCRIBE CLUSTER
      GET /cluster/backup                                     | | | DESCRIBE CLUSTER
      GET /cluster/links                                      | | | DESCRIBE CLUSTER
      GET /cluster/balance                                    | | | DESCRIBE CLUSTER
      POST /cluster/rebalance                                 | dry_run=true | | DESCRIBE CLUSTER
      POST /cluster/rebalance                                 | | | ALTER CLUSTER
      DELETE /cluster/rebalance                               | | | ALTER CLUSTER
      PUT /cluster/nodes/{broker_id}/mode                     | | {"mode": "active"} | ALTER CLUSTER
      PUT /cluster/topics/{topic}/replication-factor          | | {"replication_factor": 1} | ALTER CLUSTER
      GET /acls/explain                                       | user=ana&operation=Read&resource=topic&name=x | | DESCRIBE CLUSTER
      GET /users                                              | | | DESCRIBE CLUSTER
      PUT /users/{name}                                       | | {"password": "secret"} | ALTER CLUSTER
      DELETE /users/{name}                                    | | | ALTER CLUSTER
      GET /log/{topic}/{partition}/segments                   | | | READ TOPIC
      GET /log/{topic}/{partition}/segments/{file}            | | | READ TOPIC
      GET /log/{topic}/{partition}/batches                    | | | READ TOPIC
      GET /stream                                             | topics=guarded&follow=false | | READ TOPIC
      GET /stream                                             | topics=guard*&follow=false&from=earliest | | READ TOPIC -> NOTHING
      GET /stream                                             | topics=guarded&follow=false&group=watchers | | READ TOPIC, READ GROUP
      GET /stream                                             | topics=guarded&follow=false&group=watchers&share=false&from=committed | | READ TOPIC, DESCRIBE GROUP
      GET /records                                            | topic=guarded | | READ TOPIC
      POST /records:search                                    | topic=guarded | {"position": "guarded:0=0"} | READ TOPIC
      POST /records:resend                                    | | {"topic": "guarded", "records": [{"partition": 0, "offset": 0}], "to": "same"} | READ TOPIC, WRITE TOPIC
      POST /dead-letters:status                               | | {"topic": "guarded", "records": [{"partition": 0, "offset": 0}]} | READ TOPIC
      GET /pipelines                                          | | | READ TOPIC connect-reports
      GET /pipelines:examples                                 | | | READ TOPIC connect-reports
      GET /pipelines/{name}                                   | | | READ TOPIC connect-reports, READ TOPIC connect-requests, WRITE TOPIC connect-requests
      PUT /pipelines/{name}                                   | | {"text": "a=b"} | READ TOPIC connect-reports, READ TOPIC connect-requests, WRITE TOPIC connect-requests
      POST /pipelines/{name}                                  | | {"action": "pause"} | READ TOPIC connect-reports, READ TOPIC connect-requests, WRITE TOPIC connect-requests
      DELETE /pipelines/{name}                                | | | READ TOPIC connect-reports, READ TOPIC connect-requests, WRITE TOPIC connect-requests
      GET /info                                               | | | LOGIN
      GET /healthcheck                                        | | | LOGIN
      POST /ksql                                              | | {} | LOGIN
      POST /query                                             | | {} | LOGIN
      POST /query-stream                                      | | {} | LOGIN
      POST /inserts-stream                                    | | {} | LOGIN
      POST /close-query                                       | | {} | LOGIN
      POST /records                                           | topic=guarded | {"value": 1} | WRITE TOPIC
      GET /produce                                            | topic=guarded | | WRITE TOPIC
      POST /transactions                                      | | {"records": [{"topic": "guarded", "value": 1}]} | WRITE TOPIC
      POST /transactions                                      | | {"records": [{"topic": "free", "value": 1}], "group": "watchers", "position": "guarded:0=1"} | READ TOPIC, READ GROUP
      POST /jobs:take                                         | group=workers&topic=guarded&timeout=0 | | READ GROUP workers, READ TOPIC
      POST /jobs:accept                                       | | {"receipts": ["{receipt}"]} | READ GROUP workers, READ TOPIC
      POST /jobs:release                                      | | {"receipts": ["{receipt}"]} | READ GROUP workers, READ TOPIC
      POST /jobs:reject                                       | | {"receipts": ["{receipt}"]} | READ GROUP workers, READ TOPIC
      POST /jobs:renew                                        | | {"receipts": ["{receipt}"]} | READ GROUP workers, READ TOPIC
      GET /jobs:blocked                                       | group=workers&topic=guarded | | READ GROUP workers, READ TOPIC
      POST /jobs:unblock                                      | group=workers&topic=guarded | {"key": "k"} | READ GROUP workers, READ TOPIC
      POST /jobs:reply                                        | | {"receipt": "{receipt}"} | READ GROUP workers, READ TOPIC, WRITE TOPIC replies
      POST /requests                                          | topic=guarded&reply_topic=replies&timeout=1 | {"value": 1} | WRITE TOPIC, READ TOPIC replies
      GET /subjects                                           | | | DESCRIBE TOPIC -> NOTHING
      POST /subjects/{subject}                                | | {"schema": "{\\"type\\": \\"record\\", \\"name\\": \\"guarded\\", \\"fields\\": []}"} | DESCRIBE TOPIC
      DELETE /subjects/{subject}                              | | | DELETE TOPIC
      GET /subjects/{subject}/metadata                        | | | DESCRIBE TOPIC
      GET /subjects/{subject}/versions                        | | | DESCRIBE TOPIC
      POST /subjects/{subject}/versions                       | | {"schema": "{\\"type\\": \\"record\\", \\"name\\": \\"guarded\\", \\"fields\\": []}"} | WRITE TOPIC
      GET /subjects/{subject}/versions/{version}              | | | DESCRIBE TOPIC
      DELETE /subjects/{subject}/versions/{version}           | | | DELETE TOPIC
      GET /subjects/{subject}/versions/{version}/schema       | | | DESCRIBE TOPIC
      GET /subjects/{subject}/versions/{version}/referencedby | | | DESCRIBE TOPIC
      GET /subjects/{subject}/versions/{version}/template     | | | DESCRIBE TOPIC
      GET /schemas                                            | | | DESCRIBE TOPIC -> NOTHING
      GET /schemas/types                                      | | | LOGIN
      GET /schemas/ids/{id}                                   | | | DESCRIBE TOPIC
      GET /schemas/ids/{id}/schema                            | | | DESCRIBE TOPIC
      GET /schemas/ids/{id}/subjects                          | | | DESCRIBE TOPIC
      GET /schemas/ids/{id}/versions                          | | | DESCRIBE TOPIC
      GET /schemas/guids/{guid}                               | | | DESCRIBE TOPIC
      GET /schemas/guids/{guid}/ids                           | | | DESCRIBE TOPIC
      POST /compatibility/subjects/{subject}/versions         | | {"schema": "{\\"type\\": \\"record\\", \\"name\\": \\"guarded\\", \\"fields\\": []}"} | DESCRIBE TOPIC
      POST /compatibility/subjects/{subject}/versions/{version} | | {"schema": "{\\"type\\": \\"record\\", \\"name\\": \\"guarded\\", \\"fields\\": []}"} | DESCRIBE TOPIC
      GET /config                                             | | | LOGIN
      PUT /config                                             | | {"compatibility": "FULL"} | ALTER_CONFIGS CLUSTER
      DELETE /config                                          | | | ALTER_CONFIGS CLUSTER
      GET /config/{subject}                                   | | | DESCRIBE TOPIC
      PUT /config/{subject}                                   | | {"compatibility": "FULL"} | ALTER_CONFIGS TOPIC
      DELETE /config/{subject}                                | | | ALTER_CONFIGS TOPIC
      GET /mode                                               | | | LOGIN
      PUT /mode                                               | | {"mode": "READWRITE"} | ALTER_CONFIGS CLUSTER
      GET /mode/{subject}                                     | | | DESCRIBE TOPIC
      PUT /mode/{subject}                                     | | {"mode": "READWRITE"} | ALTER_CONFIGS TOPIC
      DELETE /mode/{subject}                                  | | | ALTER_CONFIGS TOPIC
      GET /contexts                                           | | | LOGIN
      DELETE /contexts/{context}                              | | | ALTER_CONFIGS CLUSTER
      DELETE /mode                                            | | | ALTER_CONFIGS CLUSTER
      GET /v1/metadata/id                                     | | | LOGIN
      GET /v1/metadata/version                                | | | LOGIN
      GET /v1/metadata/deployment                             | | | LOGIN
      GET /associations/subjects/{subject}                    | | | LOGIN
      GET /associations/resources/{resource}                  | | | LOGIN
      GET /associations/resources/{namespace}/{resource}      | | | LOGIN
      GET /v3/clusters                                        | | | LOGIN
      GET /v3/clusters/{cluster_id}                           | | | LOGIN
      GET /v3/clusters/{cluster_id}/brokers                   | | | LOGIN
      GET /v3/clusters/{cluster_id}/brokers/{broker_id}       | | | LOGIN
      GET /brokers                                            | | | LOGIN
      GET /v3/clusters/{cluster_id}/brokers/{broker_id}/partition-replicas | | | DESCRIBE TOPIC -> NOTHING
      GET /v3/clusters/{cluster_id}/topics                    | | | DESCRIBE TOPIC -> NOTHING
      POST /v3/clusters/{cluster_id}/topics                   | | {"topic_name": "guarded"} | CREATE TOPIC
      POST /v3/clusters/{cluster_id}/topics                   | | {"topic_name": "guarded"} | CREATE CLUSTER
      GET /v3/clusters/{cluster_id}/topics/{topic_name}       | | | DESCRIBE TOPIC
      PATCH /v3/clusters/{cluster_id}/topics/{topic_name}     | | {"partitions_count": 1} | ALTER TOPIC
      DELETE /v3/clusters/{cluster_id}/topics/{topic_name}    | | | DELETE TOPIC
      GET /v3/clusters/{cluster_id}/acls                      | | | DESCRIBE CLUSTER
      POST /v3/clusters/{cluster_id}/acls                     | | {"resource_type": "TOPIC", "resource_name": "x", "pattern_type": "LITERAL", "principal": "User:x", "host": "*", "operation": "READ", "permission": "ALLOW"} | ALTER CLUSTER
      DELETE /v3/clusters/{cluster_id}/acls                   | resource_type=ANY&pattern_type=ANY&operation=ANY&permission=DENY | | ALTER CLUSTER
      GET /v3/clusters/{cluster_id}/topics/{topic_name}/partitions | | | DESCRIBE TOPIC
      GET /v3/clusters/{cluster_id}/topics/{topic_name}/partitions/{partition_id} | | | DESCRIBE TOPIC
      GET /v3/clusters/{cluster_id}/topics/{topic_name}/partitions/{partition_id}/offset | | | DESCRIBE TOPIC
      GET /v3/clusters/{cluster_id}/topics/{topic_name}/partitions/{partition_id}/replicas | | | DESCRIBE TOPIC
      GET /v3/clusters/{cluster_id}/topics/{topic_name}/partitions/{partition_id}/replicas/{broker_id} | | | DESCRIBE TOPIC
      POST /v3/clusters/{cluster_id}/topics/{topic_name}/records | | {"value": {"type": "JSON", "data": 1}} | WRITE TOPIC
      POST /v3/clusters/{cluster_id}/topics/{topic_name}/records:batch | | {"entries": [{"id": "1", "value": {"type": "JSON", "data": 1}}]} | WRITE TOPIC
      GET /v3/clusters/{cluster_id}/topics/-/configs          | | | DESCRIBE_CONFIGS TOPIC -> NOTHING
      GET /v3/clusters/{cluster_id}/topics/{topic_name}/configs | | | DESCRIBE_CONFIGS TOPIC
      GET /v3/clusters/{cluster_id}/topics/{topic_name}/configs/{name} | | | DESCRIBE_CONFIGS TOPIC
      PUT /v3/clusters/{cluster_id}/topics/{topic_name}/configs/{name} | | {"value": "2"} | ALTER_CONFIGS TOPIC
      DELETE /v3/clusters/{cluster_id}/topics/{topic_name}/configs/{name} | | | ALTER_CONFIGS TOPIC
      POST /v3/clusters/{cluster_id}/topics/{topic_name}/configs:alter | | {"data": [{"name": "retention.ms", "value": "9"}]} | ALTER_CONFIGS TOPIC
      GET /v3/clusters/{cluster_id}/brokers/-/configs         | | | DESCRIBE_CONFIGS CLUSTER
      GET /v3/clusters/{cluster_id}/brokers/{broker_id}/configs | | | DESCRIBE_CONFIGS CLUSTER
      GET /v3/clusters/{cluster_id}/brokers/{broker_id}/configs/{name} | | | DESCRIBE_CONFIGS CLUSTER
      PUT /v3/clusters/{cluster_id}/brokers/{broker_id}/configs/{name} | | {"value": "2"} | ALTER_CONFIGS CLUSTER
      DELETE /v3/clusters/{cluster_id}/brokers/{broker_id}/configs/{name} | | | ALTER_CONFIGS CLUSTER
      POST /v3/clusters/{cluster_id}/brokers/{broker_id}/configs:alter | | {"data": [{"name": "log.retention.ms", "value": "9"}]} | ALTER_CONFIGS CLUSTER
      GET /v3/clusters/{cluster_id}/broker-configs            | | | DESCRIBE_CONFIGS CLUSTER
      GET /v3/clusters/{cluster_id}/broker-configs/{name}     | | | DESCRIBE_CONFIGS CLUSTER
      PUT /v3/clusters/{cluster_id}/broker-configs/{name}     | | {"value": "2"} | ALTER_CONFIGS CLUSTER
      DELETE /v3/clusters/{cluster_id}/broker-configs/{name}  | | | ALTER_CONFIGS CLUSTER
      POST /v3/clusters/{cluster_id}/broker-configs:alter     | | {"data": [{"name": "log.retention.ms", "value": "9"}]} | ALTER_CONFIGS CLUSTER
      GET /v3/clusters/{cluster_id}/topics/-/partitions/-/reassignment | | | DESCRIBE CLUSTER
      GET /v3/clusters/{cluster_id}/topics/{topic_name}/partitions/-/reassignment | | | DESCRIBE CLUSTER
      GET /v3/clusters/{cluster_id}/topics/{topic_name}/partitions/{partition_id}/reassignment | | | DESCRIBE CLUSTER
      PUT /v3/clusters/{cluster_id}/topics/{topic_name}/partitions/{partition_id}/reassignment | | {"replicas": [1]} | ALTER CLUSTER
      DELETE /v3/clusters/{cluster_id}/topics/{topic_name}/partitions/{partition_id}/reassignment | | | ALTER CLUSTER
      GET /v3/clusters/{cluster_id}/consumer-groups           | | | DESCRIBE GROUP -> NOTHING
      GET /v3/clusters/{cluster_id}/consumer-groups/{consumer_group_id} | | | DESCRIBE GROUP
      DELETE /v3/clusters/{cluster_id}/consumer-groups/{consumer_group_id} | | | DELETE GROUP
      GET /v3/clusters/{cluster_id}/consumer-groups/{consumer_group_id}/consumers | | | DESCRIBE GROUP
      GET /v3/clusters/{cluster_id}/consumer-groups/{consumer_group_id}/consumers/{consumer_id} | | | DESCRIBE GROUP
      GET /v3/clusters/{cluster_id}/consumer-groups/{consumer_group_id}/consumers/{consumer_id}/assignments | | | DESCRIBE GROUP
      GET /v3/clusters/{cluster_id}/consumer-groups/{consumer_group_id}/consumers/{consumer_id}/assignments/{topic_name}/partitions/{partition_id} | | | DESCRIBE GROUP
      GET /v3/clusters/{cluster_id}/consumer-groups/{consumer_group_id}/lag-summary | | | DESCRIBE GROUP, DESCRIBE TOPIC -> NOTHING
      GET /v3/clusters/{cluster_id}/consumer-groups/{consumer_group_id}/lags | | | DESCRIBE GROUP, DESCRIBE TOPIC -> NOTHING
      GET /v3/clusters/{cluster_id}/consumer-groups/{consumer_group_id}/lags/{topic_name}/partitions/{partition_id} | | | DESCRIBE GROUP
      GET /v3/clusters/{cluster_id}/consumer-groups/{consumer_group_id}/configs | | | DESCRIBE_CONFIGS GROUP
      GET /v3/clusters/{cluster_id}/consumer-groups/{consumer_group_id}/configs/{name} | | | DESCRIBE_CONFIGS GROUP
      PUT /v3/clusters/{cluster_id}/consumer-groups/{consumer_group_id}/configs/{name} | | {"value": "2"} | ALTER_CONFIGS GROUP
      DELETE /v3/clusters/{cluster_id}/consumer-groups/{consumer_group_id}/configs/{name} | | | ALTER_CONFIGS GROUP
      POST /v3/clusters/{cluster_id}/consumer-groups/{consumer_group_id}/configs:alter | | {"data": [{"name": "share.retry.backoff.ms", "value": "9"}]} | ALTER_CONFIGS GROUP
      POST /v3/clusters/{cluster_id}/consumer-groups/{consumer_group_id}/offsets:reset | | {"to": "earliest", "topics": ["guarded"]} | READ GROUP, READ TOPIC
      GET /topics                                             | | | DESCRIBE TOPIC -> NOTHING
      GET /topics/{topic}                                     | | | DESCRIBE TOPIC
      POST /topics/{topic}                                    | | {"records": [{"value": 1}]} | WRITE TOPIC
      GET /topics/{topic}/partitions                          | | | DESCRIBE TOPIC
      GET /topics/{topic}/partitions/{partition}              | | | DESCRIBE TOPIC
      POST /topics/{topic}/partitions/{partition}             | | {"records": [{"value": 1}]} | WRITE TOPIC
      GET /topics/{topic}/partitions/{partition}/offsets      | | | DESCRIBE TOPIC
      POST /consumers/{group}                                 | | {"name": "another"} | READ GROUP
      DELETE /consumers/{group}/instances/{instance}          | | | READ GROUP
      POST /consumers/{group}/instances/{instance}/subscription | | {"topics": ["guarded"]} | READ GROUP, READ TOPIC
      GET /consumers/{group}/instances/{instance}/subscription | | | READ GROUP
      DELETE /consumers/{group}/instances/{instance}/subscription | | | READ GROUP
      POST /consumers/{group}/instances/{instance}/assignments | | {"partitions": [{"topic": "guarded", "partition": 0}]} | READ GROUP, READ TOPIC
      GET /consumers/{group}/instances/{instance}/assignments | | | READ GROUP
      POST /consumers/{group}/instances/{instance}/positions  | | {"offsets": [{"topic": "guarded", "partition": 0, "offset": 0}]} | READ GROUP, READ TOPIC
      POST /consumers/{group}/instances/{instance}/positions/beginning | | {"partitions": [{"topic": "guarded", "partition": 0}]} | READ GROUP, READ TOPIC
      POST /consumers/{group}/instances/{instance}/positions/end | | {"partitions": [{"topic": "guarded", "partition": 0}]} | READ GROUP, READ TOPIC
      POST /consumers/{group}/instances/{instance}/offsets    | | {"offsets": [{"topic": "guarded", "partition": 0, "offset": 0}]} | READ GROUP, READ TOPIC
      GET /consumers/{group}/instances/{instance}/offsets     | | {"partitions": [{"topic": "guarded", "partition": 0}]} | READ GROUP, READ TOPIC
      GET /consumers/{group}/instances/{instance}/records     | timeout=0 | | READ GROUP, READ TOPIC
      GET /consumers/{group}/instances/{instance}/topics/{topic} | timeout=0 | | READ GROUP, READ TOPIC
      """;

  private static final String TOPIC = "guarded";
  private static final String GROUP = "watchers";
  private static final TopicPartition PARTITION = new TopicPartition(TOPIC, 0);

  @TempDir static Path data;
  private static TestNode node;
  private static HttpClients http;
  private static Admin admin;
  private static String receipt = "";

  @BeforeAll
  static void start() throws Exception {
    node =
        TestNode.start(
            data,
            Map.of(
                "milena.http",
                "127.0.0.1:0",
                "authorizer.class.name",
                "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
                "share.coordinator.state.topic.num.partitions",
                "1",
                "super.users",
                "User:ANONYMOUS"));
    http = new HttpClients(node.http());
    admin = node.admin();
    node.setPassword("guest", "secret");
    admin
        .createTopics(
            List.of(new NewTopic("free", 1, (short) 1), new NewTopic("replies", 1, (short) 1)))
        .all()
        .get();
  }

  @AfterAll
  static void stop() {
    http.close();
    admin.close();
    node.close();
  }

  /** Recreates the topic and group if they were deleted. */
  private static void createTopicAndGroup() throws Exception {
    if (!admin.listTopics().names().get().contains(TOPIC)) {
      admin.createTopics(List.of(new NewTopic(TOPIC, 1, (short) 1))).all().get();
      try (KafkaProducer<String, String> producer = node.producer(Map.of())) {
        producer.send(new ProducerRecord<>(TOPIC, "1")).get();
      }
    }
    // The previous row's stream leaves the group only after its response.
    Await.until(
        () ->
            admin.listGroups().all().get().stream()
                .noneMatch(each ->
                    each.groupId().equals(GROUP)
                        && !each.groupState().equals(Optional.of(GroupState.EMPTY))),
        "the group is empty");
    admin.alterConsumerGroupOffsets(GROUP, Map.of(PARTITION, new OffsetAndMetadata(0))).all().get();
  }

  /** Grants the guest exactly these permissions, plus all operations on the topic "free". */
  private static void allow(List<String> permissions) throws Exception {
    List<AclBinding> rules = new ArrayList<>();
    rules.add(rule(AclOperation.ALL, ResourceType.TOPIC, "free"));
    for (String right : permissions) {
      ResourceType type = ResourceType.valueOf(right.split(" ")[1]);
      rules.add(
          rule(
              AclOperation.valueOf(right.split(" ")[0]),
              type,
              switch (type) {
                case TOPIC -> right.split(" ").length > 2 ? right.split(" ")[2] : TOPIC;
                case GROUP -> right.split(" ").length > 2 ? right.split(" ")[2] : GROUP;
                default -> Resource.CLUSTER_NAME;
              }));
    }
    admin.deleteAcls(List.of(AclBindingFilter.ANY)).all().get();
    admin.createAcls(rules).all().get();
  }

  private static AclBinding rule(AclOperation operation, ResourceType type, String name) {
    return new AclBinding(
        new ResourcePattern(type, name, PatternType.LITERAL),
        new AccessControlEntry("User:guest", "*", operation, AclPermissionType.ALLOW));
  }

  private static HttpResponse<String> roundTrip(String resource, String query, String body)
      throws Exception {
    String[] parts = resource.split(" ");
    String path =
        parts[1]
            .replace("{cluster_id}", admin.describeCluster().clusterId().get())
            .replaceAll("\\{(topic|topic_name)}", TOPIC)
            .replaceAll("\\{(group|consumer_group_id)}", GROUP)
            .replaceAll("\\{(partition|partition_id)}", "0")
            .replace("{broker_id}", "1")
            .replace("{file}", "0.log")
            .replace("{subject}", TOPIC + "-value")
            .replace("{version}", "latest")
            .replace("{id}", "1")
            .replace("{guid}", guid())
            .replace("/configs/{name}", "/configs/retention.ms")
            .replaceAll("(consumer-groups/[^/]+/configs)/[^/]+$", "$1/share.retry.backoff.ms")
            .replaceAll("(brokers/1/|broker-)configs/[^/]+$", "$1configs/log.retention.ms")
            .replaceAll("\\{\\w+}", "one");
    String type =
        path.startsWith("/topics/")
            ? "application/vnd.kafka.json.v2+json"
            : path.startsWith("/consumers/") ? "application/vnd.kafka.v2+json" : "application/json";
    HttpRequest.Builder request =
        HttpClients.as("guest", "secret", http.request(path + (query == null ? "" : "?" + query)))
            .method(
                parts[0],
                body == null
                    ? HttpRequest.BodyPublishers.noBody()
                    : HttpRequest.BodyPublishers.ofString(body.replace("{receipt}", receipt)));
    if (body != null) {
      request.header("Content-Type", type);
    }
    return http.client().send(request.build(), HttpResponse.BodyHandlers.ofString());
  }

  /** Returns the GUID of the schema that is registered for the schema routes. */
  private static String guid() {
    String text = "{\"type\":\"record\",\"name\":\"guarded\",\"fields\":[]}";
    return SchemaGuid.of(new SchemaContent(SchemaContent.AVRO, text, List.of(), null, null))
        .toString();
  }

  /**
   * Creates a consumer instance and assigns it the partition, as far as the current permissions
   * allow.
   */
  private static void createInstance() throws Exception {
    allow(List.of("READ GROUP", "READ TOPIC"));
    String instance = "/consumers/{group}/instances/{instance}";
    roundTrip("DELETE " + instance, null, null);
    roundTrip("POST /consumers/{group}", null, "{\"name\": \"one\", \"format\": \"binary\"}");
    roundTrip(
        "POST " + instance + "/assignments",
        null,
        "{\"partitions\": [{\"topic\": \"guarded\", \"partition\": 0}]}");
  }

  @Test
  void noResourceIsMissingInTheTable() {
    Set<String> inTable =
        TABLE
            .lines()
            .map(line -> line.split("\\|")[0].strip())
            .collect(Collectors.toCollection(TreeSet::new));
    assertThat(inTable).isEqualTo(new TreeSet<>(node.node().httpEndpoints()));
  }

  @Test
  void deniedGroupIsNotReportedAsMissingCoordinator() throws Exception {
    allow(List.of());
    String group = "GET /v3/clusters/{cluster_id}/consumer-groups/{consumer_group_id}";
    assertThat(roundTrip(group, null, null).body())
        .contains("group watchers: Group authorization failed.");
  }

  @ParameterizedTest
  @CsvSource(textBlock = TABLE, delimiter = '|', quoteCharacter = '`')
  void requiresExactlyTheListedPermissions(
      String resource, String query, String body, String permissions) throws Exception {
    List<String> needed =
        permissions.equals("OPEN") || permissions.equals("LOGIN")
            ? List.of()
            : List.of(permissions.split(", "));
    for (String missing : needed) {
      prepare(resource);
      List<String> others = new ArrayList<>(needed);
      others.remove(missing);
      allow(others.stream().map(each -> each.split(" -> ")[0]).toList());
      HttpResponse<String> response = roundTrip(resource, query, body);
      if (missing.endsWith("NOTHING")) {
        assertThat(response.statusCode()).isIn(200, 404);
        assertThat(response.body()).doesNotContain(missing.contains("TOPIC") ? TOPIC : GROUP);
      } else {
        assertThat(response.statusCode())
            .as("without %s: %s", missing, response.body())
            .isEqualTo(403);
        assertThat(response.body()).contains("\"error_code\":40301");
      }
    }
    prepare(resource);
    allow(needed.stream().map(each -> each.split(" -> ")[0]).toList());
    HttpResponse<String> response = roundTrip(resource, query, body);
    assertThat(response.statusCode()).as(response.body()).isNotIn(401, 403, 500);
    for (String each : needed) {
      if (each.endsWith("NOTHING")) {
        assertThat(response.body()).contains(each.contains("TOPIC") ? TOPIC : GROUP);
      }
    }
  }

  private static void prepare(String resource) throws Exception {
    createTopicAndGroup();
    if (resource.contains("/subjects") || resource.contains("/schemas")) {
      http.send(
          "POST",
          "/subjects/guarded-value/versions",
          "application/json",
          """
          {"schema": "{\\"type\\": \\"record\\", \\"name\\": \\"guarded\\", \\"fields\\": []}"}
          """);
    }
    if (resource.contains("/instances/")) {
      createInstance();
    }
    if (resource.contains("/jobs:") && receipt.isEmpty()) {
      takeRequest();
    }
  }

  /** Obtains a receipt that has a reply address. It is authorized before it is found stale. */
  private static void takeRequest() throws Exception {
    TestWorker worker = new TestWorker(http, "workers", null);
    worker.configure(admin, "share.auto.offset.reset", "latest");
    String take = "/jobs:take?group=workers&topic=guarded&timeout=0";
    worker.post(take, "");
    worker.post("/requests?topic=guarded&reply_topic=replies&timeout=1", "{}");
    receipt = TestWorker.jobsOf(worker.post(take, "")).getFirst().path("receipt").asText();
  }

  @Test
  void schemaIdDoesNotRevealItsTopic() throws Exception {
    prepare("GET /schemas/ids/{id}");
    allow(List.of("READ GROUP"));
    assertThat(roundTrip("GET /schemas/ids/{id}", null, null).body())
        .contains("40301")
        .doesNotContain(TOPIC);
  }

  @Test
  void nobodyElseFindsAConsumerInstance() throws Exception {
    createTopicAndGroup();
    createInstance();
    String subscription = "/consumers/watchers/instances/one/subscription";
    assertThat(roundTrip("GET " + subscription, null, null).statusCode()).isEqualTo(200);
    assertThat(http.get(subscription).statusCode()).isEqualTo(404);
  }

  @Test
  void writesNothingWithoutWritePermission() throws Exception {
    createTopicAndGroup();
    allow(List.of("READ TOPIC"));
    long before = end();
    assertThat(
            roundTrip("POST /topics/{topic}", null, "{\"records\": [{\"value\": 1}]}").statusCode())
        .isEqualTo(403);
    assertThat(end()).isEqualTo(before);
  }

  private static long end() throws Exception {
    return admin
        .listOffsets(Map.of(PARTITION, OffsetSpec.latest()))
        .partitionResult(PARTITION)
        .get()
        .offset();
  }
}
