package io.milena.node.joining;

import io.milena.cluster.MemberIdentity;
import io.milena.cluster.MetadataMember;
import io.milena.cluster.SameNode;
import io.milena.metadata.command.MetadataCommand;
import io.milena.metadata.command.MetadataCommand.ScramChange;
import io.milena.metadata.command.MetadataReply;
import io.milena.metadata.command.MetadataService;
import io.milena.metadata.config.ConfigDefinitions;
import io.milena.metadata.config.EffectiveConfigs;
import io.milena.metadata.config.RegisteredSettings;
import io.milena.metadata.image.ClusterFeatures;
import io.milena.metadata.image.MetadataImage;
import io.milena.metadata.image.NodeImage;
import io.milena.node.disks.StartingFile;
import io.milena.node.settings.StartupException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Supplier;
import org.apache.kafka.common.config.ConfigException;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.config.TopicConfig;
import org.apache.kafka.common.protocol.Errors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Has the metadata group take a life of a node in: first registered, which fences it, then unfenced
 * once it can lead. Both wait for the group for as long as it takes. For the thread that starts the
 * node; its epoch is for any.
 */
public final class Registration {

  private static final Logger LOG = LoggerFactory.getLogger(Registration.class);

  private static final Duration FIRST_PROGRESS = Duration.ofSeconds(3);
  private static final Duration PROGRESS_INTERVAL = Duration.ofSeconds(10);
  private static final long UNKNOWN_NODE_EPOCH = -1;

  private final MetadataMember member;
  private final MetadataService metadata;
  private final Belonging belonging;
  private final MemberIdentity self;
  private final Map<String, String> staticConfig;
  private final CompletableFuture<String> disksFailed;
  private final StartingFile starting;
  private volatile long nodeEpoch = UNKNOWN_NODE_EPOCH;

  /**
   * @param staticConfig of the node, under Kafka's names
   * @param disksFailed completes with the reason, for people, why nothing is worth waiting for
   * @param starting is told what takes long
   */
  public Registration(
      MetadataMember member,
      Belonging belonging,
      MemberIdentity self,
      Map<String, String> staticConfig,
      CompletableFuture<String> disksFailed,
      StartingFile starting) {
    this.member = member;
    this.metadata = member.service();
    this.belonging = belonging;
    this.self = self;
    this.staticConfig = staticConfig;
    this.disksFailed = disksFailed;
    this.starting = starting;
  }

  /**
   * The epoch of this life, by which commands of an earlier one are refused; -1 until it has it.
   */
  public long nodeEpoch() {
    return nodeEpoch;
  }

  /**
   * Registers the node.
   *
   * @param endpoints where clients reach it
   * @param clusterAddress where the other nodes do
   * @param mayHaveLostRecords whether its logs may lack what was written but not on disk
   * @throws NodeIdTakenException when another node has its id
   * @throws StartupException when the group refuses it, or the node has no use for an answer
   */
  public void register(
      List<NodeImage.Endpoint> endpoints,
      NodeImage.ClusterAddress clusterAddress,
      boolean mayHaveLostRecords) {
    MetadataCommand.RegisterNode command =
        new MetadataCommand.RegisterNode(
            self.nodeId(),
            self.incarnation(),
            belonging.clusterId(),
            endpoints,
            clusterAddress,
            Optional.ofNullable(staticConfig.get("broker.rack")),
            List.of(belonging.directoryId()),
            mayHaveLostRecords,
            ConfigDefinitions.DURABILITY_FSYNC.equals(
                staticConfig.get(ConfigDefinitions.LOG_DURABILITY)),
            ClusterFeatures.ofThisRelease(),
            Runtime.getRuntime().maxMemory(),
            RegisteredSettings.select(staticConfig));
    if (belonging.copyOf().isPresent()) {
      MetadataReply.Done renamed =
          submitUntilDecided(
              new MetadataCommand.RenameCluster(belonging.copyOf().get(), belonging.clusterId()));
      refuse(renamed.error(), renamed.message(), "rename the cluster of");
    }
    MetadataReply.NodeRegistered reply = submitUntilDecided(command);
    if (reply.error() == Errors.DUPLICATE_BROKER_REGISTRATION) {
      throw new NodeIdTakenException(reply.message());
    }
    refuse(reply.error(), reply.message(), "register");
    nodeEpoch = reply.nodeEpoch();
    warnOfIgnored(TopicConfig.MIN_IN_SYNC_REPLICAS_CONFIG, metadata.image());
    warnOfIgnored("default.replication.factor", metadata.image());
    warnOfUnenforced(EffectiveConfigs.nodeDefault());
    warnOfUnenforced(
        new ConfigResource(ConfigResource.Type.BROKER, Integer.toString(self.nodeId())));
  }

  /**
   * Earlier releases stored dynamic settings that they did not enforce, and that are rejected now.
   */
  private void warnOfUnenforced(ConfigResource resource) {
    metadata
        .image()
        .overrides(resource)
        .forEach((name, value) -> {
          try {
            ConfigDefinitions.validateNode(Map.of(name, value));
          } catch (ConfigException invalid) {
            LOG.warn(
                "The dynamic setting {} is not enforced; delete it with kafka-configs. {}",
                name,
                invalid.getMessage());
          }
        });
  }

  /**
   * Makes the first users, if there is none yet.
   *
   * @param users asked for only then: what is kept of a password takes a while to compute
   * @throws StartupException as {@link #register} does
   */
  public void addUsers(Supplier<List<ScramChange>> users) {
    if (!metadata.image().security().scramCredentials().isEmpty()) {
      return;
    }
    List<ScramChange> first = users.get();
    if (!first.isEmpty()) {
      submitUntilDecided(new MetadataCommand.AlterScramCredentials(first))
          .results()
          .forEach(result ->
              refuse(result.error(), result.message(), "make user " + result.key() + " for"));
    }
  }

  /**
   * Lets the node lead, and clients find it.
   *
   * @throws StartupException as {@link #register} does
   */
  public void unfence() {
    MetadataReply.Done reply =
        submitUntilDecided(new MetadataCommand.UnfenceNode(self.nodeId(), nodeEpoch));
    refuse(reply.error(), reply.message(), "unfence");
  }

  /** A node that starts before a majority of the voters runs waits for them, however long. */
  private <R extends MetadataReply> R submitUntilDecided(MetadataCommand<R> command) {
    CompletableFuture<R> reply = metadata.submit(command).toCompletableFuture();
    Duration patience = FIRST_PROGRESS;
    while (true) {
      try {
        var _ =
            CompletableFuture.anyOf(reply, disksFailed).get(patience.toSeconds(), TimeUnit.SECONDS);
        if (reply.isDone()) {
          return reply.join();
        }
        throw new StartupException(disksFailed.join());
      } catch (InterruptedException interrupted) {
        Thread.currentThread().interrupt();
        throw new StartupException("interrupted while joining the metadata group", interrupted);
      } catch (TimeoutException notYet) {
        patience = PROGRESS_INTERVAL;
        reportWaiting();
      } catch (ExecutionException undecided) {
        reportWaiting();
        LOG.debug("the metadata group did not decide: {}", String.valueOf(undecided.getCause()));
        reply = metadata.submit(command).toCompletableFuture();
      }
    }
  }

  /** Says for what, without holding up the answer. */
  private void reportWaiting() {
    var _ =
        member
            .status()
            .handleAsync((status, failure) -> {
              if (failure != null) {
                LOG.debug("its member of the metadata group did not answer", failure);
              }
              Set<Integer> voters = status == null ? Set.of() : status.membership().voters();
              boolean isAlone =
                  status == null ? !belonging.hasOthers() : voters.equals(Set.of(self.nodeId()));
              if (isAlone) {
                report(StartingFile.Awaits.ITSELF, "reading and writing the metadata");
              } else if (status == null) {
                report(
                    StartingFile.Awaits.OTHERS,
                    "waiting for other nodes: this one is too busy to say for which");
              } else {
                report(
                    StartingFile.Awaits.OTHERS,
                    "waiting for other nodes: "
                        + MissingVoters.describe(
                            voters, self.nodeId(), member::address, SameNode::isInUse));
              }
              return null;
            });
  }

  private void report(StartingFile.Awaits awaits, String doing) {
    LOG.info("{}", doing);
    starting.write(awaits, doing);
  }

  private void refuse(Errors error, String message, String what) {
    if (error != Errors.NONE) {
      throw new StartupException(
          "the metadata group refused to " + what + " node " + self.nodeId() + ": " + message);
    }
  }

  /** One value holds for the whole cluster: the first node's, until somebody changes it. */
  private void warnOfIgnored(String setting, MetadataImage image) {
    String own = staticConfig.get(setting);
    String valid = EffectiveConfigs.effectiveNodeValue(image, staticConfig, setting);
    if (own != null && !own.trim().equals(valid)) {
      LOG.warn(
          "{} is {} in this node's settings, and {} in the cluster, which is what holds. Change it"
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
