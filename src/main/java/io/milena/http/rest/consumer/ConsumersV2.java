package io.milena.http.rest.consumer;

import akka.actor.typed.Scheduler;
import akka.http.javadsl.model.ContentTypes;
import akka.http.javadsl.model.HttpResponse;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.google.re2j.Pattern;
import com.google.re2j.PatternSyntaxException;
import io.milena.common.Clock;
import io.milena.common.Principals;
import io.milena.common.RegexSize;
import io.milena.common.budget.HeapPart;
import io.milena.common.budget.SharedBudget;
import io.milena.common.notation.Excerpts;
import io.milena.http.Bodies;
import io.milena.http.Client;
import io.milena.http.Endpoint;
import io.milena.http.Exchange;
import io.milena.http.HttpFailure;
import io.milena.http.HttpNode;
import io.milena.http.KafkaApis;
import io.milena.http.PartitionOffsets;
import io.milena.http.Responses;
import io.milena.http.group.GroupMember;
import io.milena.http.group.GroupMembers;
import io.milena.http.group.Groups;
import io.milena.http.group.Groups.Committed;
import io.milena.http.rest.ResourcesV3;
import io.milena.http.rest.TopicsV2;
import io.milena.http.schema.RecordDecoder;
import io.milena.http.stream.Feed;
import io.milena.http.stream.Feeds;
import io.milena.http.transport.ResponseMemory;
import io.milena.http.view.RecordsBody;
import io.milena.metadata.image.TopicImage;
import java.time.Duration;
import java.time.Instant;
import java.time.format.DateTimeParseException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.OptionalLong;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.resource.ResourceType;
import org.apache.kafka.common.security.auth.KafkaPrincipal;
import org.jspecify.annotations.Nullable;
import scala.concurrent.ExecutionContextExecutor;

/**
 * The REST v2 consumer endpoints, plus the v1 endpoint that subscribes to a topic by reading from
 * it. An instance exists only on the node that created it, at the URL returned to the client, and
 * is deleted after five idle minutes.
 */
public final class ConsumersV2 {

  private static final String INSTANCES = "/consumers/{group}/instances/{instance}";
  private static final int INSTANCES_MAX = 1_000;
  private static final Duration UNUSED_MAX = Duration.ofMinutes(5);
  private static final Duration EXPIRY_CHECK_INTERVAL = Duration.ofSeconds(30);

  private static final int RECORDS_BYTES = 1024 * 1024;
  private static final int RECORDS_BYTES_MAX = 16 * 1024 * 1024;

  private static final int PATTERN_SIZE_MAX = 1_024;

  /** The approximate heap of a topic's name or a partition's position in an instance. */
  private static final int ENTRY_BYTES = 256;

  /** The approximate heap of a compiled pattern of the maximum size. */
  private static final int PATTERN_BYTES = 64 * PATTERN_SIZE_MAX;

  private final HttpNode node;
  private final GroupMembers members;
  private final Bodies bodies;
  private final Feeds feeds;
  private final Scheduler scheduler;
  private final ExecutionContextExecutor executor;
  private final Map<Key, ConsumerInstance> instances = new ConcurrentHashMap<>();
  private final SharedBudget budget = new SharedBudget(INSTANCES_MAX, "REST consumer instances");
  private final SharedBudget memory;

  /** The bytes that each instance holds in {@link #memory}. */
  private final Map<ConsumerInstance, Long> charges = new ConcurrentHashMap<>();

  private final AtomicBoolean isIdleCheckScheduled = new AtomicBoolean();

  public ConsumersV2(
      HttpNode node,
      GroupMembers members,
      Bodies bodies,
      Feeds feeds,
      Scheduler scheduler,
      ExecutionContextExecutor executor) {
    this.node = node;
    this.members = members;
    this.bodies = bodies;
    this.feeds = feeds;
    this.memory = node.memory().budget(HeapPart.REST_CONSUMERS);
    this.scheduler = scheduler;
    this.executor = executor;
  }

  /** Returns the endpoints. */
  public List<Endpoint> endpoints() {
    return List.of(
        new Endpoint("POST", "/consumers/{group}", this::create),
        new Endpoint("DELETE", INSTANCES, this::delete),
        new Endpoint("POST", INSTANCES + "/subscription", this::subscribe),
        new Endpoint("GET", INSTANCES + "/subscription", this::subscription),
        new Endpoint("DELETE", INSTANCES + "/subscription", this::unsubscribe),
        new Endpoint("POST", INSTANCES + "/assignments", this::assign),
        new Endpoint("GET", INSTANCES + "/assignments", this::assignments),
        new Endpoint("POST", INSTANCES + "/positions", this::seek),
        new Endpoint(
            "POST", INSTANCES + "/positions/beginning", exchange -> seekToEdge(exchange, true)),
        new Endpoint("POST", INSTANCES + "/positions/end", exchange -> seekToEdge(exchange, false)),
        new Endpoint("POST", INSTANCES + "/offsets", this::commit),
        new Endpoint("GET", INSTANCES + "/offsets", this::committed),
        new Endpoint("GET", INSTANCES + "/records", this::records).consuming(),
        new Endpoint("GET", INSTANCES + "/topics/{topic}", this::recordsOfTopic).consuming());
  }

  /** Returns the number of consumer instances. */
  public int size() {
    return instances.size();
  }

  /** The node services of an instance, used with the permissions of the client that created it. */
  private final class InstanceContext implements ConsumerInstance.Context {
    private final KafkaApis apis;
    private final Groups groups;
    private final PartitionOffsets offsets;

    InstanceContext(KafkaApis apis) {
      this.apis = apis;
      this.groups = new Groups(apis);
      this.offsets = new PartitionOffsets(apis);
    }

    @Override
    public Clock clock() {
      return node.clock();
    }

    @Override
    public String tenant() {
      return apis.client().tenant();
    }

    @Override
    public ResponseMemory newShare() {
      return ResponseMemory.ofRequest(node.memory(), tenant());
    }

    @Override
    public @Nullable Uuid topicId(String topic) {
      TopicImage present = node.metadata().image().topic(topic);
      return present == null ? null : present.id();
    }

    @Override
    public @Nullable Feed feed(TopicPartition partition) {
      apis.client().require(AclOperation.READ, ResourceType.TOPIC, partition.topic());
      return feeds.find(partition);
    }

    @Override
    public CompletionStage<Map<TopicPartition, Long>> edges(
        Collection<TopicPartition> partitions, boolean first) {
      return offsets.at(
          partitions, first ? PartitionOffsets.EARLIEST : PartitionOffsets.LATEST, true);
    }

    @Override
    public GroupMember member(ConsumerInstance instance, Supplier<List<String>> topics) {
      return members.member(apis, instance.group, GroupMember.SESSION_TIMEOUT_MS, topics, instance);
    }

    @Override
    public CompletionStage<Void> commit(String group, Map<TopicPartition, Committed> committed) {
      return groups.commit(group, committed);
    }

    @Override
    public Executor executor() {
      return executor;
    }
  }

  // ---- requests

  private static HttpResponse done() {
    return HttpResponse.create().withStatus(204);
  }

  /** The key of an instance. It includes the owner, so that other principals cannot access it. */
  private record Key(KafkaPrincipal owner, String group, String name) implements Comparable<Key> {
    private static final Comparator<Key> ORDER =
        Comparator.comparing(Key::group)
            .thenComparing(Key::name)
            .thenComparing(key -> key.owner.getName());

    static Key of(Exchange exchange, String name) {
      return new Key(Principals.base(exchange.client().principal()), exchange.path("group"), name);
    }

    @Override
    public int compareTo(Key other) {
      return ORDER.compare(this, other);
    }
  }

  private ConsumerInstance instance(Exchange exchange) {
    exchange.client().require(AclOperation.READ, ResourceType.GROUP, exchange.path("group"));
    ConsumerInstance instance = instances.get(Key.of(exchange, exchange.path("instance")));
    if (instance == null) {
      throw new HttpFailure(404, 40403, "Consumer instance not found.");
    }
    instance.used(node.clock().monotonicNanos());
    return instance;
  }

  private CompletionStage<HttpResponse> create(Exchange exchange) {
    exchange.client().require(AclOperation.READ, ResourceType.GROUP, exchange.path("group"));
    return bodies.json(exchange).thenApply(body -> create(exchange, body));
  }

  private HttpResponse create(Exchange exchange, JsonNode body) {
    String group = exchange.path("group");
    ConsumerSettings settings = ConsumerSettings.of(body);
    String name = settings.name().isEmpty() ? "milena-" + UUID.randomUUID() : settings.name();
    InstanceContext context = new InstanceContext(exchange.apis());
    ConsumerInstance instance =
        new ConsumerInstance(
            group,
            name,
            settings,
            new GroupStartOffsets(
                group, settings.fromEarliest(), context.groups, context.offsets, context::topicId),
            node.clock().monotonicNanos(),
            context);
    budget.acquire(
        instance.tenant(), 1, reason -> new HttpFailure(503, 50303, reason + ": delete some"));
    charges.put(instance, 0L);
    if (instances.putIfAbsent(Key.of(exchange, name), instance) != null) {
      charges.remove(instance);
      budget.release(instance.tenant(), 1);
      throw new HttpFailure(
          409, 40902, "Consumer with specified consumer ID already exists in the group: " + name);
    }
    scheduleExpiry();
    // Prefer the node's address: a load balancer could route to a node without the instance.
    String origin =
        node.advertised()
            .map(address -> exchange.socket().scheme() + "://" + address)
            .orElseGet(exchange::origin);
    return Responses.json(
        200,
        TopicsV2.TYPE,
        Responses.object()
            .put("instance_id", name)
            .put(
                "base_uri",
                origin
                    + "/consumers/"
                    + ResourcesV3.segment(group)
                    + "/instances/"
                    + ResourcesV3.segment(name)));
  }

  /** Caps a value, as the REST Proxy does. A negative value selects the default. */
  private static OptionalLong atMost(long most, long requested) {
    return requested < 0 ? OptionalLong.empty() : OptionalLong.of(Math.min(requested, most));
  }

  private static OptionalLong atMost(long most, Exchange exchange, String parameter) {
    return atMost(most, exchange.queryLong(parameter, -1, Long.MIN_VALUE, Long.MAX_VALUE));
  }

  /** Schedules the check for idle instances, which repeats while any instances exist. */
  private void scheduleExpiry() {
    if (isIdleCheckScheduled.compareAndSet(false, true)) {
      scheduler.scheduleOnce(EXPIRY_CHECK_INTERVAL, this::expireIdleInstances, executor);
    }
  }

  private void expireIdleInstances() {
    isIdleCheckScheduled.set(false);
    long now = node.clock().monotonicNanos();
    instances.forEach((key, instance) -> {
      if (instance.isUnusedFor(UNUSED_MAX.toNanos(), now)) {
        remove(key, instance);
        var _ = instance.close();
      }
    });
    if (!instances.isEmpty()) {
      scheduleExpiry();
    }
  }

  private void remove(Key key, ConsumerInstance instance) {
    if (instances.remove(key, instance)) {
      budget.release(instance.tenant(), 1);
      memory.release(instance.tenant(), Objects.requireNonNullElse(charges.remove(instance), 0L));
    }
  }

  /**
   * Charges an instance for its largest subscription or assignment until it is deleted.
   *
   * @throws HttpFailure 503 if its tenant must stop
   */
  private void charge(ConsumerInstance instance, long sizeBytes) {
    charges.computeIfPresent(
        instance,
        (_, charged) -> {
          memory.acquire(
              instance.tenant(),
              Math.max(0, sizeBytes - charged),
              reason -> new HttpFailure(503, 50303, reason + ": delete some consumer instances"));
          return Math.max(charged, sizeBytes);
        });
  }

  /** Returns the heap of a subscription if the group assigns all its partitions to one instance. */
  private long subscriptionBytes(List<String> topics) {
    long sizeBytes = 0;
    for (String name : topics) {
      TopicImage topic = node.metadata().image().topic(name);
      sizeBytes += 2L * name.length() + ENTRY_BYTES;
      sizeBytes += topic == null ? 0 : (long) ENTRY_BYTES * topic.partitions().size();
    }
    return sizeBytes;
  }

  private CompletionStage<HttpResponse> delete(Exchange exchange) {
    ConsumerInstance instance = instance(exchange);
    remove(Key.of(exchange, instance.name), instance);
    return instance.close().handle((_, _) -> done());
  }

  private CompletionStage<HttpResponse> subscribe(Exchange exchange) {
    ConsumerInstance instance = instance(exchange);
    return bodies
        .json(exchange)
        .thenApply(body -> {
          Supplier<List<String>> topics = topics(exchange.client(), body);
          long patternBytes = body.hasNonNull("topic_pattern") ? PATTERN_BYTES : 0;
          charge(instance, patternBytes + subscriptionBytes(topics.get()));
          instance.subscribe(topics);
          return done();
        });
  }

  /** Returns the subscribed topics: those listed, or those that currently match the pattern. */
  private Supplier<List<String>> topics(Client client, JsonNode body) {
    if (body.hasNonNull("topic_pattern")) {
      Pattern pattern = pattern(body.path("topic_pattern").asText());
      return () ->
          node.metadata().image().topicsByName().values().stream()
              .filter(topic -> !topic.internal() && pattern.matcher(topic.name()).matches())
              .map(TopicImage::name)
              .filter(name -> client.allows(AclOperation.READ, ResourceType.TOPIC, name))
              .sorted()
              .toList();
    }
    List<String> topics = new ArrayList<>();
    body.path("topics").forEach(topic -> topics.add(topic.asText()));
    if (topics.isEmpty()) {
      throw new HttpFailure(422, 422, "specify topics or a topic_pattern");
    }
    topics.forEach(topic -> client.require(AclOperation.READ, ResourceType.TOPIC, topic));
    return () -> topics;
  }

  private static Pattern pattern(String text) {
    try {
      return RegexSize.compile(text, PATTERN_SIZE_MAX);
    } catch (PatternSyntaxException wrong) {
      throw new HttpFailure(422, 422, "topic_pattern: " + wrong.getDescription());
    }
  }

  private CompletionStage<HttpResponse> subscription(Exchange exchange) {
    ObjectNode response = Responses.object();
    ArrayNode topics = response.putArray("topics");
    instance(exchange).subscription().forEach(topics::add);
    return Responses.now(Responses.json(200, TopicsV2.TYPE, response));
  }

  private CompletionStage<HttpResponse> unsubscribe(Exchange exchange) {
    instance(exchange).unsubscribe();
    return Responses.now(done());
  }

  private CompletionStage<HttpResponse> assign(Exchange exchange) {
    ConsumerInstance instance = instance(exchange);
    return bodies
        .json(exchange)
        .thenCompose(body -> {
          List<TopicPartition> partitions = partitions(exchange.client(), body);
          charge(instance, (long) ENTRY_BYTES * partitions.size());
          return instance.assign(partitions);
        })
        .thenApply(_ -> done());
  }

  private List<TopicPartition> partitions(Client client, JsonNode body) {
    List<TopicPartition> partitions = new ArrayList<>();
    for (JsonNode each : body.path("partitions")) {
      partitions.add(partition(client, each));
    }
    return partitions;
  }

  private TopicPartition partition(Client client, JsonNode each) {
    TopicPartition partition =
        new TopicPartition(each.path("topic").asText(), each.path("partition").asInt(-1));
    client.require(AclOperation.READ, ResourceType.TOPIC, partition.topic());
    TopicImage topic = node.metadata().image().topic(partition.topic());
    if (topic == null) {
      throw new HttpFailure(404, 40401, "Topic not found: " + partition.topic());
    }
    if (partition.partition() < 0 || partition.partition() >= topic.partitions().size()) {
      throw new HttpFailure(404, 40402, "Partition not found: " + partition);
    }
    return partition;
  }

  private CompletionStage<HttpResponse> assignments(Exchange exchange) {
    ObjectNode response = Responses.object();
    ArrayNode partitions = response.putArray("partitions");
    for (TopicPartition each : instance(exchange).assignment()) {
      partitions.addObject().put("topic", each.topic()).put("partition", each.partition());
    }
    return Responses.now(Responses.json(200, TopicsV2.TYPE, response));
  }

  private CompletionStage<HttpResponse> seek(Exchange exchange) {
    ConsumerInstance instance = instance(exchange);
    return bodies
        .json(exchange)
        .thenCompose(body -> {
          Map<TopicPartition, Long> known = new LinkedHashMap<>();
          for (JsonNode each : body.path("offsets")) {
            known.put(partition(exchange.client(), each), offset(each));
          }
          CompletionStage<Map<TopicPartition, Long>> all = CompletableFuture.completedFuture(known);
          for (JsonNode each : body.path("timestamps")) {
            all =
                all.thenCombine(
                    new PartitionOffsets(exchange.apis())
                        .at(List.of(partition(exchange.client(), each)), timestampMs(each), true),
                    (some, found) -> {
                      some.putAll(found);
                      return some;
                    });
          }
          return all;
        })
        .thenApply(positions -> {
          instance.seek(positions);
          return done();
        });
  }

  private static long timestampMs(JsonNode each) {
    JsonNode timestamp = each.path("timestamp");
    try {
      return timestamp.canConvertToLong()
          ? timestamp.longValue()
          : Instant.parse(timestamp.asText()).toEpochMilli();
    } catch (DateTimeParseException _) {
      throw new HttpFailure(
          422, 422, "timestamp is " + timestamp + ": write it as 2026-01-31T12:00:00Z");
    }
  }

  private static long offset(JsonNode each) {
    long offset = each.path("offset").asLong(-1);
    if (offset < 0) {
      throw new HttpFailure(
          422, 422, "offset is " + each.path("offset") + ": it must be a non-negative number");
    }
    return offset;
  }

  private CompletionStage<HttpResponse> seekToEdge(Exchange exchange, boolean first) {
    ConsumerInstance instance = instance(exchange);
    return bodies
        .json(exchange)
        .thenCompose(body -> instance.seekToEdge(partitions(exchange.client(), body), first))
        .thenApply(_ -> done());
  }

  private CompletionStage<HttpResponse> commit(Exchange exchange) {
    ConsumerInstance instance = instance(exchange);
    return bodies
        .json(exchange)
        .thenCompose(body -> {
          if (!body.path("offsets").isArray()) {
            return instance.commitPositions();
          }
          Map<TopicPartition, Committed> offsets = new LinkedHashMap<>();
          for (JsonNode each : body.path("offsets")) {
            // The REST API specifies the last offset read, but Kafka commits the next one.
            offsets.put(
                partition(exchange.client(), each),
                new Committed(offset(each) + 1, each.path("metadata").asText("")));
          }
          return instance.commit(offsets);
        })
        .thenApply(_ -> Responses.json(200, TopicsV2.TYPE, Responses.JSON.createArrayNode()));
  }

  private CompletionStage<HttpResponse> committed(Exchange exchange) {
    ConsumerInstance instance = instance(exchange);
    return bodies
        .json(exchange)
        .thenCompose(body ->
            new Groups(exchange.apis())
                .committed(instance.group, partitions(exchange.client(), body)))
        .thenApply(committed -> {
          ObjectNode response = Responses.object();
          ArrayNode offsets = response.putArray("offsets");
          committed.forEach((partition, offset) ->
              offsets
                  .addObject()
                  .put("topic", partition.topic())
                  .put("partition", partition.partition())
                  .put("offset", offset.offset())
                  .put("metadata", offset.metadata()));
          return Responses.json(200, TopicsV2.TYPE, response);
        });
  }

  private CompletionStage<HttpResponse> recordsOfTopic(Exchange exchange) {
    ConsumerInstance instance = instance(exchange);
    String topic = exchange.path("topic");
    exchange.client().require(AclOperation.READ, ResourceType.TOPIC, topic);
    if (node.metadata().image().topic(topic) == null) {
      throw new HttpFailure(404, 40401, "Topic not found: " + topic);
    }
    List<String> subscription = instance.subscription();
    if (subscription.isEmpty()) {
      charge(instance, subscriptionBytes(List.of(topic)));
      instance.subscribe(() -> List.of(topic));
    } else if (!subscription.contains(topic)) {
      throw new HttpFailure(
          409,
          40901,
          "Consumer cannot subscribe the specified target because it has already subscribed to"
              + " other topics: "
              + Excerpts.list(subscription.stream().map(Excerpts::of).toList()));
    }
    return records(exchange, instance, instance.format.v1MediaType());
  }

  private CompletionStage<HttpResponse> records(Exchange exchange) {
    ConsumerInstance instance = instance(exchange);
    return records(exchange, instance, instance.format.mediaType());
  }

  private CompletionStage<HttpResponse> records(
      Exchange exchange, ConsumerInstance instance, String type) {

    String accept = exchange.header("Accept").orElse("*/*");
    if (accept.startsWith("application/vnd.kafka.")
        && !accept.contains(type)
        && !accept.contains("application/vnd.kafka.v")) {
      throw new HttpFailure(
          406,
          40601,
          "The requested embedded data format does not match the deserializer for this consumer"
              + " instance, which is "
              + type);
    }
    OptionalLong timeout = atMost(ConsumerSettings.TIMEOUT_MS_MAX, exchange, "timeout");
    long bytes = atMost(RECORDS_BYTES_MAX, exchange, "max_bytes").orElse(RECORDS_BYTES);
    boolean skipsGaps = exchange.selects("gaps", "skip", "fail");
    RecordsBody body = new RecordsBody(exchange, node.memory());
    PolledRecords polled =
        new PolledRecords(
            instance.format, new RecordDecoder(node.schemas()), exchange.client(), body);
    return polled
        .ready()
        .thenCompose(_ ->
            instance.poll(
                timeout.isPresent() ? timeout : instance.timeoutMs,
                Math.toIntExact(bytes),
                skipsGaps,
                node.clock().monotonicNanos(),
                exchange.socket().disconnected(),
                polled))
        .thenApply(records -> body.respond(ContentTypes.parse(type), "[", records, "]"));
  }
}
