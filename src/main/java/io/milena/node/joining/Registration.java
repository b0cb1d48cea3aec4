package io.milena.node.joining;

import io.milena.broker.monitor.FormatsDiagnosis;
import io.milena.cluster.DuplicateNodeCheck;
import io.milena.cluster.MemberIdentity;
import io.milena.cluster.MetadataMember;
import io.milena.common.budget.MemoryPlan;
import io.milena.metadata.command.MetadataCommand;
import io.milena.metadata.command.MetadataCommand.ScramChange;
import io.milena.metadata.command.MetadataReply;
import io.milena.metadata.command.MetadataService;
import io.milena.metadata.config.EffectiveConfigs;
import io.milena.metadata.config.RegisteredSettings;
import io.milena.metadata.image.ClusterFeatures;
import io.milena.metadata.image.MetadataImage;
import io.milena.metadata.image.NodeImage;
import io.milena.metadata.raft.RaftStatus;
import io.milena.node.disks.DataDirectory;
import io.milena.node.disks.StartingFile;
import io.milena.node.settings.SecuredDefaults;
import io.milena.node.settings.StartupException;
import io.milena.replication.actor.LogDirectories;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Supplier;
import org.apache.kafka.common.config.TopicConfig;
import org.apache.kafka.common.protocol.Errors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Registers an incarnation of a node with the metadata quorum. The node is fenced when it
 * registers, and is unfenced once it can lead partitions. Both steps wait for the quorum without a
 * timeout. Only the thread that starts the node may use this class, except for {@link
 * #nodeEpoch()}.
 */
public final class Registration {

  private static final Logger LOG = LoggerFactory.getLogger(Registration.class);

  private static final Duration FIRST_PROGRESS = Duration.ofSeconds(3);
  private static final Duration PROGRESS_INTERVAL = Duration.ofSeconds(10);
  private static final long UNKNOWN_NODE_EPOCH = -1;

  /** The other nodes only close the connections of a revoked node, so it cannot be certain. */
  private static final String REVOKED_HINT =
      ". If this node was removed, it must join again with an empty data directory and a token";

  private final MetadataMember member;
  private final MetadataService metadata;
  private final ClusterIdentity clusterIdentity;
  private final MemberIdentity self;
  private final Map<String, String> staticConfig;
  private final MemoryPlan plan;
  private final CompletableFuture<String> aborted;
  private final StartingFile starting;
  private volatile long nodeEpoch = UNKNOWN_NODE_EPOCH;
  private volatile boolean mayBeRevoked;

  /**
   * @param staticConfig the node's static configuration, under Kafka's names
   * @param aborted completes with a human-readable reason if the node must stop waiting, for
   *     example because its storage has failed
   * @param starting receives progress reports
   */
  public Registration(
      MetadataMember member,
      ClusterIdentity clusterIdentity,
      MemberIdentity self,
      Map<String, String> staticConfig,
      MemoryPlan plan,
      CompletableFuture<String> aborted,
      StartingFile starting) {
    this.plan = plan;
    this.member = member;
    this.metadata = member.service();
    this.clusterIdentity = clusterIdentity;
    this.self = self;
    this.staticConfig = staticConfig;
    this.aborted = aborted;
    this.starting = starting;
  }

  /**
   * Returns the epoch of this incarnation, which fences commands from earlier ones, or -1 before it
   * is registered.
   */
  public long nodeEpoch() {
    return nodeEpoch;
  }

  /**
   * Registers the node.
   *
   * @param endpoints the advertised listeners
   * @param clusterAddress the address at which other nodes reach its actor system
   * @param data stores the history of registrations
   * @param ofKeys the settings that describe its keys and its state in a rotation of the CA
   * @throws NodeIdTakenException if another node has its ID
   * @throws StartupException if the quorum rejects it, or if the wait is aborted
   */
  public void register(
      List<NodeImage.Endpoint> endpoints,
      NodeImage.ClusterAddress clusterAddress,
      DataDirectory data,
      LogDirectories directories,
      Map<String, String> ofKeys) {
    Map<String, String> settings = new HashMap<>(staticConfig);
    settings.putAll(ofKeys);
    mayBeRevoked =
        ofKeys.containsKey(RegisteredSettings.STORED_CA)
            && clusterIdentity.lastAddress().isPresent();
    if (clusterIdentity.founder()) {
      settings.put(
          RegisteredSettings.BOOTSTRAP_NODES, Integer.toString(clusterIdentity.bootstrapNodes()));
    }
    MetadataCommand.RegisterNode command =
        new MetadataCommand.RegisterNode(
            self.nodeId(),
            self.incarnation(),
            clusterIdentity.clusterId(),
            endpoints,
            clusterAddress,
            Optional.ofNullable(staticConfig.get("broker.rack")),
            List.of(clusterIdentity.directoryId()),
            directories.mayHaveLostRecords(),
            EffectiveConfigs.isFsyncByDefault(staticConfig),
            ClusterFeatures.ofThisRelease(),
            plan.heapBytes(),
            RegisteredSettings.select(settings),
            data.beginRegistration(self.incarnation(), directories),
            directories.hasLostDirectory());
    if (clusterIdentity.copyOf().isPresent()) {
      MetadataReply.Done renamed =
          submitUntilDecided(
              new MetadataCommand.RenameCluster(
                  clusterIdentity.copyOf().get(), clusterIdentity.clusterId()));
      throwIfRejected(renamed.error(), renamed.message(), "rename the cluster of");
    }
    MetadataReply.NodeRegistered reply = submitUntilDecided(command);
    if (reply.error() == Errors.DUPLICATE_BROKER_REGISTRATION) {
      throw new NodeIdTakenException(reply.message());
    }
    if (reply.error() == Errors.INVALID_CONFIG) {
      throw StartupException.wrongConfiguration(reply.message());
    }
    throwIfRejected(reply.error(), reply.message(), "register");
    nodeEpoch = reply.nodeEpoch();
    data.completeRegistration(nodeEpoch, directories);
    warnOfIgnored(TopicConfig.MIN_IN_SYNC_REPLICAS_CONFIG, metadata.image());
    warnOfIgnored("default.replication.factor", metadata.image());
    if (metadata.image().members().containsKey(self.nodeId())) {
      FormatsDiagnosis.of(metadata.image())
          .ifPresent(found -> LOG.warn("{}. {} {}", found.title(), found.cause(), found.remedy()));
    }
  }

  /**
   * Creates the initial users if the cluster has none.
   *
   * @param users called only in that case, because deriving credentials is slow
   * @throws StartupException see {@link #register}
   */
  public void addUsers(Supplier<List<ScramChange>> users) {
    if (!metadata.image().security().scramCredentials().isEmpty()) {
      return;
    }
    List<ScramChange> first = users.get();
    if (!first.isEmpty()) {
      setUsers(first);
    }
  }

  /**
   * Replaces the administrator's password, and deletes all delegation tokens and join tokens.
   *
   * @throws StartupException see {@link #register}
   */
  public void revokeCredentials(String adminPassword) {
    resetUsers(InitialUsers.user(SecuredDefaults.ADMINISTRATOR, adminPassword));
  }

  /** Like {@link #revokeCredentials}, but sets the passwords of any users. */
  public void resetUsers(List<ScramChange> users) {
    setUsers(users);
    for (String id : metadata.image().security().bearerTokenIds()) {
      MetadataReply.Done reply =
          submitUntilDecided(new MetadataCommand.ChangeDelegationToken(id, Optional.empty()));
      if (reply.error() != Errors.DELEGATION_TOKEN_NOT_FOUND) {
        throwIfRejected(reply.error(), reply.message(), "delete token " + id + " for");
      }
    }
  }

  private void setUsers(List<ScramChange> users) {
    submitUntilDecided(new MetadataCommand.AlterScramCredentials(users))
        .results()
        .forEach(result ->
            throwIfRejected(
                result.error(), result.message(), "create user " + result.key() + " for"));
  }

  /**
   * Unfences the node, so that it can lead partitions and is advertised to clients.
   *
   * @throws StartupException see {@link #register}
   */
  public void unfence() {
    MetadataReply.Done reply =
        submitUntilDecided(new MetadataCommand.UnfenceNode(self.nodeId(), nodeEpoch));
    throwIfRejected(reply.error(), reply.message(), "unfence");
  }

  /**
   * Submits a command and retries without a timeout, because a majority of the voters may not be
   * running yet.
   */
  private <R extends MetadataReply> R submitUntilDecided(MetadataCommand<R> command) {
    CompletableFuture<R> reply = metadata.submit(command).toCompletableFuture();
    Duration timeout = FIRST_PROGRESS;
    while (true) {
      try {
        var _ = CompletableFuture.anyOf(reply, aborted).get(timeout.toSeconds(), TimeUnit.SECONDS);
        if (reply.isDone()) {
          return reply.join();
        }
        throw new StartupException(aborted.join());
      } catch (InterruptedException interrupted) {
        Thread.currentThread().interrupt();
        throw new StartupException("interrupted while joining the metadata quorum", interrupted);
      } catch (TimeoutException notYet) {
        timeout = PROGRESS_INTERVAL;
        reportWaiting();
      } catch (ExecutionException undecided) {
        reportWaiting();
        LOG.debug(
            "The metadata quorum did not decide the command: {}",
            String.valueOf(undecided.getCause()));
        reply = metadata.submit(command).toCompletableFuture();
      }
    }
  }

  /**
   * Reports what the node is waiting for. It does so asynchronously, to avoid delaying the reply.
   */
  private void reportWaiting() {
    var _ =
        member
            .status()
            .handleAsync((status, failure) -> {
              if (failure != null) {
                LOG.debug("The local member of the metadata quorum did not respond", failure);
              }
              Set<Integer> voters = status == null ? Set.of() : status.membership().voters();
              boolean isAlone =
                  status == null
                      ? !clusterIdentity.hasOthers()
                      : voters.equals(Set.of(self.nodeId()));
              RaftStatus.Condition condition =
                  status == null ? RaftStatus.Condition.NORMAL : status.condition();
              if (condition == RaftStatus.Condition.RECOVERING) {
                report(
                    StartingFile.Awaits.OTHERS,
                    "waiting for other nodes: this node has lost metadata, and needs the other"
                        + " nodes to recover it. Start all of them");
              } else if (condition == RaftStatus.Condition.DIVERGED) {
                report(
                    StartingFile.Awaits.OTHERS,
                    "waiting for an operator: the metadata leader lacks committed metadata that"
                        + " this node has; run 'bin/milena cluster' against another node");
              } else if (isAlone) {
                report(StartingFile.Awaits.ITSELF, "reading and writing the metadata");
              } else if (metadata.image().balance().isDecommissioning(self.nodeId())
                  && !metadata.image().hasReplicasOn(self.nodeId())) {
                report(
                    awaits(),
                    "this node was decommissioned according to its own metadata, and is waiting for"
                        + " the metadata quorum to confirm that");
              } else if (status == null) {
                report(awaits(), "waiting for other nodes: this node is too busy to list them");
              } else {
                report(
                    awaits(),
                    "waiting for other nodes: "
                        + MissingVoters.describe(
                            voters, self.nodeId(), member::address, DuplicateNodeCheck::isInUse)
                        + (mayBeRevoked ? REVOKED_HINT : ""));
              }
              return null;
            });
  }

  private StartingFile.Awaits awaits() {
    return MissingVoters.awaits(
        clusterIdentity.known(), self.nodeId(), DuplicateNodeCheck::isInUse);
  }

  private void report(StartingFile.Awaits awaits, String description) {
    LOG.info("{}", description);
    starting.write(awaits, description);
  }

  private void throwIfRejected(Errors error, String message, String description) {
    if (error != Errors.NONE) {
      throw new StartupException(
          "the metadata quorum rejected the request to "
              + description
              + " node "
              + self.nodeId()
              + ": "
              + message);
    }
  }

  /**
   * Warns if this node's value of a cluster-wide setting is ignored. The first node's value applies
   * until it is changed dynamically.
   */
  private void warnOfIgnored(String setting, MetadataImage image) {
    String own = staticConfig.get(setting);
    String valid = EffectiveConfigs.effectiveNodeValue(image, staticConfig, setting);
    if (own != null && !own.trim().equals(valid)) {
      LOG.warn(
          "{} is {} in this node's settings, but the cluster-wide value {} applies. Change it"
              + " for all nodes with kafka-configs --alter --entity-type brokers --entity-default"
              + " --add-config {}={}",
          setting,
          own,
          valid,
          setting,
          own);
    }
  }
}
