package io.milena.tier;

import io.milena.broker.AuditLog;
import io.milena.broker.monitor.Finding;
import io.milena.broker.nodes.TaskFailuresApi;
import io.milena.cli.CliException;
import io.milena.cli.Connection;
import io.milena.cli.ExitCode;
import io.milena.cli.Failures;
import io.milena.common.TaskFailures;
import io.milena.common.notation.SettingText;
import io.milena.feature.NodeServices;
import io.milena.metadata.command.MetadataCommand;
import io.milena.metadata.command.MetadataReply;
import io.milena.metadata.command.TierCommand;
import io.milena.metadata.image.MetadataImage;
import io.milena.metadata.image.tier.TierPointer;
import io.milena.metadata.image.tier.TierState;
import io.milena.metadata.placement.InternalTopicReplicas;
import io.milena.network.handler.Caller;
import io.milena.network.handler.ConnectionContext;
import io.milena.network.handler.PrivateApiKeys;
import io.milena.network.rpc.Empty;
import io.milena.network.rpc.Rpc;
import io.milena.network.rpc.RpcHandler;
import io.milena.tier.backup.BackupLeader;
import io.milena.tier.backup.CompletePoints;
import io.milena.tier.backup.Restores;
import io.milena.tier.format.Bucket;
import io.milena.tier.format.RestorePoint;
import io.milena.tier.store.StoreFailures;
import io.milena.tier.upload.Uploads;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.stream.Collectors;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.errors.ApiException;
import org.apache.kafka.common.internals.Topic;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.resource.ResourceType;
import org.jspecify.annotations.Nullable;

/** TIER: the operations of {@code bin/milena tier} and {@code bin/milena topics restore}. */
final class TierApi extends RpcHandler<TierApi.Request, TierApi.Response> {
  static final Rpc<Request, Response> RPC =
      Rpc.of(PrivateApiKeys.TIER, "TIER", AccessLevel.USER, Request.class, Response.class);

  /** How long a request waits for a restore point. */
  static final Duration BACKUP_TIMEOUT = Duration.ofMinutes(2);

  private static final Duration CAUSE_TIMEOUT = Duration.ofSeconds(2);
  private static final String NOT_WRITTEN = "the restore point has not been written: ";

  enum Action {
    /** Needs DESCRIBE on the cluster, like STATUS. */
    NODE_STATUS,
    STATUS,
    /** Writes a restore point, and needs ALTER on the cluster. */
    BACK_UP,
    /** Needs ALTER on the cluster, READ on the original topic and CREATE on the new one. */
    RESTORE_TOPIC
  }

  /** A request. Only RESTORE_TOPIC uses the other components. */
  record Request(
      Action action,
      String topic,
      String target,
      long atMs,
      boolean withoutRetention,
      boolean downloads,
      @Nullable List<String> accepted) {
    static Request of(Action action) {
      return new Request(action, "", "", 0, false, false, null);
    }
  }

  /**
   * A response, which has only the parts that the action produces.
   *
   * @param completeUpTo up to when a restored topic is complete
   * @param gaps a clause for each thing that it lacks nevertheless
   */
  record Response(
      @Nullable Summary cluster,
      List<TierMonitor.NodeStatus> nodes,
      String completeUpTo,
      List<String> gaps) {

    /**
     * Returns a paragraph for each finding of a status. A remedy follows the first finding that it
     * resolves.
     */
    List<String> problems() {
      Set<String> remedies = new HashSet<>();
      List<Finding> findings = new ArrayList<>();
      Optional.ofNullable(cluster).map(Summary::staleBackup).ifPresent(findings::add);
      nodes.forEach(node -> findings.addAll(node.findings()));
      List<String> problems = new ArrayList<>();
      for (Finding each : findings) {
        problems.add(
            each.title()
                + ". "
                + each.cause()
                + (remedies.add(each.remedy()) ? " " + each.remedy() : ""));
      }
      return problems;
    }
  }

  /**
   * The content of the bucket.
   *
   * @param url the URL with which this cluster is restored
   * @param pointsMs the times of the restore points, oldest first
   * @param omitsUsers whether the cluster has users, but no secret with which to save them
   * @param inheritedBytes the size of the restored records that have yet to be copied
   * @param origin whether a restored cluster still needs the original's directory, or else empty
   * @param completePointAgeMs see {@link CompletePoints.Age}
   * @param staleBackup the finding if that age is too high
   */
  record Summary(
      String url,
      List<Long> pointsMs,
      List<TopicSummary> topics,
      boolean omitsUsers,
      long inheritedBytes,
      String origin,
      long completePointAgeMs,
      @Nullable Finding staleBackup) {}

  /** A topic, which is "tiered", "tiered, uploads disabled", "backed up" or "not backed up". */
  record TopicSummary(String name, String mode, long remoteBytes) {}

  /** The parts of a node that has a bucket. */
  record Operations(
      NodeServices node,
      TierSettings settings,
      TierMonitor monitor,
      BackupLeader leader,
      Restores restores,
      Uploads uploads) {
    CompletionStage<Response> status(Caller caller) {
      return monitor
          .queryCluster()
          .thenCombine(monitor.awaitCheck(), (nodes, _) -> nodes)
          .thenApplyAsync(
              nodes -> {
                MetadataImage image = node.metadata().image();
                TierState state = image.tier().state();
                long inheritedBytes =
                    image.tier().allPointers().mapToLong(TierPointer::inheritedBytes).sum();
                List<TopicSummary> topics =
                    new TreeMap<>(image.topicsByName())
                        .values().stream()
                            .filter(topic ->
                                !topic.name().equals(Topic.TRANSACTION_STATE_TOPIC_NAME)
                                    && caller.allows(
                                        AclOperation.DESCRIBE, ResourceType.TOPIC, topic.name()))
                            .map(topic ->
                                new TopicSummary(
                                    topic.name(),
                                    uploads.describePolicy(image, topic),
                                    image.tier().sizeBytes(topic.id())))
                            .toList();
                String url =
                    Uploads.isActive(image)
                        ? state.home().url() + "/" + Bucket.directory(state.home().namespace())
                        : settings.url();
                return new Response(
                    new Summary(
                        url,
                        state.points().stream().map(TierState.Point::timeMs).toList(),
                        topics,
                        settings.secret() == null && !image.security().scramCredentials().isEmpty(),
                        inheritedBytes,
                        describeOrigin(state, inheritedBytes),
                        monitor.completePointAgeMs(),
                        monitor.staleBackup().orElse(null)),
                    nodes,
                    "",
                    List.of());
              },
              node.blockingExecutor());
    }

    private String describeOrigin(TierState state, long inheritedBytes) {
      TierState.Restore restore = state.restore();
      if (restore == null) {
        return "";
      }
      TierState.Source source = restore.source();
      String url =
          (source == null ? settings.url() : source.url())
              + "/"
              + Bucket.directory(restore.point().namespace());
      return inheritedBytes > 0 || !restore.complete()
          ? "%s, with %s left to copy. %s"
              .formatted(
                  url,
                  SettingText.size(inheritedBytes),
                  RestoreReport.dependency(settings.isDrill(), restore.keptUntilMs()))
          : url + ", with nothing left to copy. Restore points from now on do not need it.";
    }

    private CompletionStage<?> backUp(Request request) {
      // A node forwards only to a lower ID, so a request cannot circulate.
      int lowest =
          BackupLeader.liveNodes(node.metadata().image()).stream().reduce(node.nodeId(), Math::min);
      if (lowest != node.nodeId()) {
        return node.peers()
            .call(lowest, RPC, request, BACKUP_TIMEOUT.plusSeconds(5))
            .thenCompose(_ -> new TierCommand.Confirm().submit(node.metadata()));
      }
      return node.clock()
          .orTimeout(leader.requestPoint(), BACKUP_TIMEOUT)
          .exceptionallyCompose(failure -> {
            throw Errors.REQUEST_TIMED_OUT.exception(
                NOT_WRITTEN
                    + Objects.requireNonNullElse(
                        leader.problem(), "the uploads are still in progress"));
          })
          .thenCompose(point -> {
            List<String> gaps = new ArrayList<>(point.gaps());
            gaps.addAll(TierMonitor.damage(node.metadata().image()));
            return gaps.isEmpty()
                ? CompletableFuture.completedStage(point.timeMs())
                : failWithCause(point, gaps);
          });
    }

    /**
     * Fails with the gaps of a point, and with the failures of the first one's replicas on any
     * node.
     */
    private CompletionStage<Long> failWithCause(RestorePoint point, List<String> gaps) {
      String task =
          point.lagging().isEmpty()
              ? ""
              : TaskFailures.replica(point.lagging().getFirst().partition());
      List<CompletableFuture<String>> causes = new ArrayList<>();
      for (int id : BackupLeader.liveNodes(node.metadata().image())) {
        causes.add(
            node.peers()
                .call(id, TaskFailuresApi.RPC, Empty.BODY, CAUSE_TIMEOUT)
                .toCompletableFuture()
                .thenApply(response ->
                    response.failures().stream()
                        .filter(each -> each.task().equals(task))
                        .map(
                            each -> ". " + task + " on node " + id + " has failed: " + each.cause())
                        .collect(Collectors.joining()))
                .exceptionally(_ -> ". Node " + id + " has not reported its failures"));
      }
      return CompletableFuture.allOf(causes.toArray(CompletableFuture[]::new))
          .thenApply(_ -> {
            throw Errors.KAFKA_STORAGE_ERROR.exception(
                "the restore point has been written, but "
                    + TierMonitor.summarize(gaps)
                    + causes.stream().map(CompletableFuture::join).collect(Collectors.joining()));
          });
    }

    private CompletionStage<Response> restoreTopic(Caller caller, Request request) {
      caller.require(AclOperation.READ, ResourceType.TOPIC, request.topic());
      if (!caller.allowsOnCluster(AclOperation.CREATE)) {
        caller.require(AclOperation.CREATE, ResourceType.TOPIC, request.target());
      }

      if (Topic.isInternal(request.topic())
          || InternalTopicReplicas.replicationFactorSetting(request.target()).isPresent()) {
        throw Errors.INVALID_TOPIC_EXCEPTION.exception(
            "an internal topic can be restored only with the whole cluster");
      }
      return restores
          .restoreTopic(
              new Restores.TopicRequest(
                  request.topic(),
                  request.atMs(),
                  request.target(),
                  request.withoutRetention(),
                  request.downloads(),
                  Objects.requireNonNullElse(request.accepted(), List.of())),
              Uuid.randomUuid(),
              this::checkPolicy)
          .handle((result, failure) -> {
            if (failure != null) {
              throw Errors.maybeUnwrapException(failure) instanceof ApiException rejected
                  ? rejected
                  : Errors.KAFKA_STORAGE_ERROR.exception(StoreFailures.describe(failure));
            }
            AuditLog.changed(
                caller, "restored topic " + request.topic() + " as " + request.target());
            return new Response(null, List.of(), result.completeUpTo(), result.gaps());
          });
    }

    private CompletionStage<?> checkPolicy(MetadataCommand.NewTopic topic) {
      return node.policies()
          .forRequests()
          .submit(new MetadataCommand.CreateTopics(List.of(topic), true))
          .thenAccept(reply -> {
            MetadataReply.TopicCreated result = reply.topics().getFirst();
            if (result.error() != Errors.NONE) {
              throw result.error().exception(result.message());
            }
          });
    }
  }

  private final @Nullable Operations operations;

  /** Creates the handler, which rejects every request if {@code operations} is null. */
  TierApi(@Nullable Operations operations) {
    super(RPC);
    this.operations = operations;
  }

  @Override
  protected CompletionStage<Response> respond(ConnectionContext context, Request request) {
    Caller caller = (Caller) context;
    caller.requireOnCluster(
        request.action() == Action.NODE_STATUS || request.action() == Action.STATUS
            ? AclOperation.DESCRIBE
            : AclOperation.ALTER);
    Operations tier = operations;
    if (tier == null) {
      throw Errors.RESOURCE_NOT_FOUND.exception(
          "the node that handles this request has no bucket: start all nodes with"
              + " milena.tier=s3://BUCKET/PREFIX or milena.tier=file:DIR");
    }
    return switch (request.action()) {
      case NODE_STATUS ->
          tier.monitor()
              .queryNode()
              .thenApply(status -> new Response(null, List.of(status), "", List.of()));
      case STATUS -> tier.status(caller);
      case BACK_UP -> tier.backUp(request).thenCompose(_ -> tier.status(caller));
      case RESTORE_TOPIC -> tier.restoreTopic(caller, request);
    };
  }

  /** Sends a request to a running node of the cluster, and waits for the response. */
  static Response call(Connection connection, Request request) {
    try (Admin admin = connection.admin()) {
      Node node = Failures.await(admin.describeCluster().controller(), "find a node");
      Duration timeout =
          request.action() == Action.STATUS
              ? connection.timeout()
              : BACKUP_TIMEOUT.plus(connection.timeout());
      return RPC.call(
          connection.privateClient(),
          new InetSocketAddress(node.host(), node.port()),
          request,
          (int) timeout.toMillis());
    } catch (ApiException rejected) {
      throw new CliException(Failures.exitCode(rejected), String.valueOf(rejected.getMessage()));
    } catch (IOException failure) {
      throw new CliException(
          ExitCode.UNREACHABLE, "the node did not respond: " + failure.getMessage());
    }
  }
}
