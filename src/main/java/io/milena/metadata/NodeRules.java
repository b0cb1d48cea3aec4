package io.milena.metadata;

import io.milena.metadata.balance.RemovalCheck;
import io.milena.metadata.command.MetadataCommand;
import io.milena.metadata.command.MetadataReply;
import io.milena.metadata.config.NodeRevocations;
import io.milena.metadata.config.RegisteredSettings;
import io.milena.metadata.config.RetentionCheck;
import io.milena.metadata.image.ClusterFeatures;
import io.milena.metadata.image.MetadataImage;
import io.milena.metadata.image.MetadataRecord;
import io.milena.metadata.image.NodeImage;
import io.milena.metadata.image.NodeRole;
import io.milena.metadata.image.ReplicaSetImage;
import io.milena.metadata.image.security.SecurityRecord;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import java.util.function.IntPredicate;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;

/** Handles node registration, fencing and the allocation of producer ID blocks. */
final class NodeRules {

  /** The number of producer IDs allocated to a node at a time, as in Kafka. */
  static final int PRODUCER_ID_BLOCK_SIZE = 1000;

  /** The level of the formats that can store the state of a lagging replica. */
  private static final int LAGGING_FORMATS_LEVEL = 11;

  /** The level from which every node follows the {@link NodeRevocations}. */
  private static final int REVOCATION_FORMATS_LEVEL = 11;

  private NodeRules() {}

  static Decision<MetadataReply.NodeRegistered> register(
      MetadataImage image, MetadataCommand.RegisterNode command, DecisionContext context) {
    Draft draft = new Draft(image);
    try {
      checkFeatures(image, command);
      checkRegistration(command);
      checkIdentity(image, command);
      SupersededIncarnations.check(image, command);
      checkRole(image, command);
      checkRetention(image, command);
    } catch (Rejection e) {
      return draft.decided(new MetadataReply.NodeRegistered(e.error(), e.reason(), -1));
    }
    NodeImage known = image.members().get(command.nodeId());
    if (known != null && isRepeated(known, command)) {
      return draft.decided(new MetadataReply.NodeRegistered(Errors.NONE, "", known.nodeEpoch()));
    }
    if (image.clusterId().isEmpty()) {
      draft.add(new MetadataRecord.ClusterCreated(command.clusterId()));
      for (ClusterFeatures.Feature feature : ClusterFeatures.supported()) {
        if (feature.maxLevel() > feature.firstLevel()) {
          draft.add(new MetadataRecord.FeatureChanged(feature.name(), feature.maxLevel()));
        }
      }
      SafeDefaults.onClusterCreated(draft, command.settings());
    }
    boolean isBroker = role(command) != NodeRole.CONTROLLER;
    if (isBroker) {
      DecisionContext defaults = context.withDefaultsOf(command.settings());
      DefaultMinIsr.initialize(draft, defaults);
      DefaultReplicationFactor.initialize(draft, defaults);
    }
    if (known != null && !known.fenced()) {
      for (ReplicaSetImage set : setsOf(draft.image(), known.id())) {
        draft.change(set, Leadership.withoutRestartedNode(set, known.id(), canLead(image)));
      }
      fence(draft, known, context);
    }
    RecoveryRules.onRegistration(draft, command, known);
    // The rules above need the settings with which the previous incarnation wrote its records.
    RegisteredSettings.replace(
            image,
            command.nodeId(),
            SupersededIncarnations.addTo(command.settings(), image, command))
        .ifPresent(draft::add);
    if (known == null && isBroker) {
      BalanceRules.onNewNode(draft, command.nodeId(), context.nodeConfig());
    }
    long nodeEpoch = image.next().nodeEpoch();
    draft.add(
        new MetadataRecord.NodeRegistered(
            new NodeImage(
                command.nodeId(),
                command.incarnation(),
                nodeEpoch,
                command.endpoints(),
                command.clusterAddress(),
                command.rack(),
                command.logDirs(),
                true,
                false,
                command.fsyncByDefault(),
                command.features(),
                command.heapBytes(),
                role(command))));
    if (known == null) {
      SafeDefaults.onNewNode(draft, context);
    }
    return draft.decided(new MetadataReply.NodeRegistered(Errors.NONE, "", nodeEpoch));
  }

  /**
   * Returns whether the command is a retry of the current registration, whose response was lost.
   */
  private static boolean isRepeated(NodeImage known, MetadataCommand.RegisterNode command) {
    return known.incarnation().equals(command.incarnation())
        && known.endpoints().equals(command.endpoints())
        && known.clusterAddress().equals(command.clusterAddress())
        && known.rack().equals(command.rack())
        && known.logDirs().equals(command.logDirs())
        && known.fsyncByDefault() == command.fsyncByDefault()
        && known.features().equals(command.features());
  }

  private static NodeRole role(MetadataCommand.RegisterNode command) {
    return NodeRole.of(command.settings());
  }

  /** Ensures that no partition ever has a replica on a controller-only node. */
  private static void checkRole(MetadataImage image, MetadataCommand.RegisterNode command) {
    int id = command.nodeId();
    boolean isController = role(command) == NodeRole.CONTROLLER;
    NodeImage known = image.members().get(id);
    if (known != null
        ? known.isControllerOnly() != isController
        : isController && image.hasReplicasOn(id)) {
      throw new Rejection(
          Errors.INVALID_REGISTRATION,
          "Node id %d belongs to a %s: restore process.roles, or start this node with another node.id and an empty data directory"
              .formatted(id, isController ? "broker" : "controller-only node"));
    }
  }

  private static void checkRetention(MetadataImage image, MetadataCommand.RegisterNode command) {
    RetentionCheck.rejectionReason(image, command.nodeId(), command.settings())
        .ifPresent(reason -> {
          throw new Rejection(Errors.INVALID_CONFIG, reason);
        });
  }

  /** Rejects a node that does not support the cluster's current feature levels. */
  private static void checkFeatures(MetadataImage image, MetadataCommand.RegisterNode command) {
    List<String> unknown = ClusterFeatures.unsupportedLevels(image, command.features());
    if (!unknown.isEmpty()) {
      throw new Rejection(
          Errors.UNSUPPORTED_VERSION,
          "The release of node "
              + command.nodeId()
              + " is incompatible with this cluster, which uses "
              + String.join(", ", unknown)
              + ": start the node with the same release as the other nodes");
    }
  }

  private static void checkRegistration(MetadataCommand.RegisterNode command) {
    if (command.nodeId() < 0) {
      throw new Rejection(
          Errors.INVALID_REGISTRATION, "Node id " + command.nodeId() + " is negative");
    }
    if (command.endpoints().isEmpty()) {
      throw new Rejection(
          Errors.INVALID_REGISTRATION, "Node " + command.nodeId() + " has no listener");
    }
    Set<String> listeners = new HashSet<>();
    for (NodeImage.Endpoint endpoint : command.endpoints()) {
      if (!listeners.add(endpoint.listener())) {
        throw new Rejection(
            Errors.INVALID_REGISTRATION,
            "Node " + command.nodeId() + " specifies listener " + endpoint.listener() + " twice");
      }
    }
  }

  /**
   * Gives a copied cluster its own ID. Every node of the copy sends this command, and the first one
   * takes effect.
   */
  static Decision<MetadataReply.Done> renameCluster(
      MetadataImage image, MetadataCommand.RenameCluster command) {
    Draft draft = new Draft(image);
    Uuid present = image.clusterId().orElse(command.from());
    if (present.equals(command.to())) {
      return draft.decided(new MetadataReply.Done(Errors.NONE, ""));
    }
    if (!present.equals(command.from())) {
      return draft.decided(
          new MetadataReply.Done(
              Errors.INCONSISTENT_CLUSTER_ID,
              "This is cluster " + present + ", not a copy of " + command.from()));
    }
    draft.add(new MetadataRecord.ClusterCreated(command.to()));
    return draft.decided(new MetadataReply.Done(Errors.NONE, ""));
  }

  /**
   * Checks that the node belongs to this cluster and that no other data directory uses its node ID.
   */
  private static void checkIdentity(MetadataImage image, MetadataCommand.RegisterNode command) {
    if (image.clusterId().isPresent() && !image.clusterId().get().equals(command.clusterId())) {
      throw new Rejection(
          Errors.INCONSISTENT_CLUSTER_ID,
          "Node "
              + command.nodeId()
              + " has a data directory that belongs to cluster "
              + command.clusterId()
              + ", but this is cluster "
              + image.clusterId().get());
    }
    if (!Collections.disjoint(image.balance().retiredDirectories(), command.logDirs())) {
      throw new Rejection(
          Errors.INVALID_REGISTRATION,
          "Node %d has been decommissioned. To add it to the cluster again, start it with empty data and log directories"
              .formatted(command.nodeId()));
    }
    NodeImage known = image.members().get(command.nodeId());
    if (known != null
        && !known.logDirs().equals(command.logDirs())
        && Collections.disjoint(known.logDirs(), command.logDirs())) {
      throw new Rejection(
          Errors.DUPLICATE_BROKER_REGISTRATION,
          "Node id "
              + command.nodeId()
              + " belongs to the node at "
              + known.clusterAddress()
              + (known.fenced() ? ", which is not running" : ", which is running")
              + " and has a different data directory: give this node another node.id, or first"
              + " unregister the other node if it has been removed permanently");
    }
  }

  static Decision<MetadataReply.Done> unfence(
      MetadataImage image, MetadataCommand.UnfenceNode command, DecisionContext context) {
    Draft draft = new Draft(image);
    try {
      NodeImage node = registered(image, command.nodeId(), command.nodeEpoch());
      if (node.fenced()) {
        draft.add(new MetadataRecord.NodeChanged(node.id(), false, false));
        Map<Integer, Integer> minIsr = ReplicaSets.minIsrBySet(draft.image(), context.nodeConfig());
        IntPredicate canLead = canLead(draft.image());
        for (ReplicaSetImage set : setsOf(draft.image(), node.id())) {
          // A leader that is shutting down is replaced only after a drain.
          if (set.leader() == ReplicaSetImage.NO_LEADER) {
            draft.change(set, Leadership.elect(set, minIsr.getOrDefault(set.id(), 1), canLead));
          }
        }
      }
      return draft.decided(new MetadataReply.Done(Errors.NONE, ""));
    } catch (Rejection e) {
      return new Draft(image).decided(new MetadataReply.Done(e.error(), e.reason()));
    }
  }

  static Decision<MetadataReply.Done> fence(
      MetadataImage image, MetadataCommand.FenceNode command, DecisionContext context) {
    Draft draft = new Draft(image);
    try {
      NodeImage node = registered(image, command.nodeId(), command.nodeEpoch());
      if (!node.fenced()) {
        fence(draft, node, context);
      }
      return draft.decided(new MetadataReply.Done(Errors.NONE, ""));
    } catch (Rejection e) {
      return new Draft(image).decided(new MetadataReply.Done(e.error(), e.reason()));
    }
  }

  static Decision<MetadataReply.Done> beginShutdown(
      MetadataImage image, MetadataCommand.BeginShutdown command, DecisionContext context) {
    Draft draft = new Draft(image);
    try {
      NodeImage node = registered(image, command.nodeId(), command.nodeEpoch());
      if (!node.controlledShutdown()) {
        draft.add(new MetadataRecord.NodeChanged(node.id(), node.fenced(), true));
      }
      List<MetadataCommand.LaggingReplica> lagging =
          Objects.requireNonNullElse(command.lagging(), List.of());
      if (!lagging.isEmpty() && ClusterFeatures.formats(image) < LAGGING_FORMATS_LEVEL) {
        throw new Rejection(
            Errors.UNSUPPORTED_VERSION,
            "Lagging replicas can be recorded only after 'bin/milena features --upgrade %s'"
                .formatted(ClusterFeatures.FORMATS));
      }
      Map<Integer, List<Integer>> laggingBySet = new HashMap<>();
      for (MetadataCommand.LaggingReplica replica : lagging) {
        LeadershipRules.checkLeaderEpoch(
            LeadershipRules.existing(image, replica.setId()), replica.leaderEpoch());
        laggingBySet.computeIfAbsent(replica.setId(), _ -> new ArrayList<>()).add(replica.nodeId());
      }
      Map<Integer, Integer> minIsr = ReplicaSets.minIsrBySet(image, context.nodeConfig());
      for (ReplicaSetImage set : setsOf(image, node.id())) {
        List<Integer> late = laggingBySet.get(set.id());
        if (late != null && set.leader() == node.id()) {
          draft.change(set, Leadership.withLaggingReplicas(set, late));
        } else {
          leaveIsr(draft, set, node.id(), minIsr.getOrDefault(set.id(), 1), context);
        }
      }
      return draft.decided(new MetadataReply.Done(Errors.NONE, ""));
    } catch (Rejection e) {
      return new Draft(image).decided(new MetadataReply.Done(e.error(), e.reason()));
    }
  }

  static Decision<MetadataReply.Done> leaveInSync(
      MetadataImage image, MetadataCommand.LeaveInSync command, DecisionContext context) {
    Draft draft = new Draft(image);
    try {
      NodeImage node = registered(image, command.nodeId(), command.nodeEpoch());
      Map<Integer, Integer> minIsr = ReplicaSets.minIsrBySet(image, context.nodeConfig());
      for (ReplicaSetImage set : setsOf(image, node.id())) {
        int minimum = minIsr.getOrDefault(set.id(), 1);
        if (set.isr().size() > minimum) {
          leaveIsr(draft, set, node.id(), minimum, context);
        }
      }
      return draft.decided(new MetadataReply.Done(Errors.NONE, ""));
    } catch (Rejection e) {
      return new Draft(image).decided(new MetadataReply.Done(e.error(), e.reason()));
    }
  }

  /** Removes a running node from an ISR if another member can lead, and has all of its records. */
  private static void leaveIsr(
      Draft draft, ReplicaSetImage set, int nodeId, int minIsr, DecisionContext context) {
    MetadataImage image = draft.image();
    List<Integer> others =
        set.leaderOrder().stream()
            .filter(node -> node != nodeId && set.isr().contains(node) && image.canLead(node))
            .filter(node -> !set.offline().contains(node))
            .toList();
    if (others.isEmpty()) {
      return;
    }
    OptionalInt leader =
        set.leader() == nodeId
            ? context.handovers().firstAllowed(image, set, others)
            : OptionalInt.of(others.getFirst());
    leader.ifPresent(next ->
        draft.change(set, Leadership.withoutNode(set, nodeId, minIsr, node -> node == next)));
  }

  private static void fence(Draft draft, NodeImage node, DecisionContext context) {
    draft.add(new MetadataRecord.NodeChanged(node.id(), true, node.controlledShutdown()));
    Map<Integer, Integer> minIsr = ReplicaSets.minIsrBySet(draft.image(), context.nodeConfig());
    IntPredicate canLead = canLead(draft.image());
    for (ReplicaSetImage set : setsOf(draft.image(), node.id())) {
      ReplicaSetImage without =
          Leadership.withoutNode(set, node.id(), minIsr.getOrDefault(set.id(), 1), canLead);
      // Increment the partition epoch even if the node was not in the ISR. The leader no longer
      // waits for it, so an earlier proposal must not add it to the ISR if the same incarnation is
      // unfenced again.
      draft.change(set, without.equals(set) ? Leadership.withNextPartitionEpoch(set) : without);
    }
  }

  /**
   * Unregisters a fenced node. A live node is rejected, because it would keep running without a
   * registration.
   */
  static Decision<MetadataReply.Done> unregister(
      MetadataImage image, MetadataCommand.UnregisterNode command, DecisionContext context) {
    Draft draft = new Draft(image);
    NodeImage node = image.members().get(command.nodeId());
    if (node == null) {
      return draft.decided(
          new MetadataReply.Done(
              Errors.BROKER_ID_NOT_REGISTERED,
              "Broker ID " + command.nodeId() + " is not currently registered"));
    }
    if (!node.fenced()) {
      return draft.decided(
          new MetadataReply.Done(
              Errors.INVALID_REQUEST,
              "Node " + node.id() + " is running: stop it before you unregister it"));
    }
    Optional<String> dataLoss = RemovalCheck.leaderlessPartitions(image, node.id());
    if (dataLoss.isPresent() && !command.acceptsDataLoss()) {
      return draft.decided(
          new MetadataReply.Done(
              Errors.INVALID_REQUEST,
              "%s. Start their other replicas first, or accept the loss with 'bin/milena unregister %d --force'"
                  .formatted(dataLoss.get(), node.id())));
    }
    BalanceRules.retire(draft, node);
    // A later node with the same ID could not lead the new partitions of a retained set.
    ReplicaSets.removeEmpty(draft, set -> set.replicas().contains(node.id()));
    revoke(draft, node, context);
    RegisteredSettings.replace(image, node.id(), Map.of()).ifPresent(draft::add);
    draft.add(new MetadataRecord.NodeUnregistered(node.id()));
    return draft.decided(new MetadataReply.Done(Errors.NONE, ""));
  }

  /** Ends the access of a removed node's disk, which can also compute the secret of every token. */
  private static void revoke(Draft draft, NodeImage node, DecisionContext context) {
    MetadataImage image = draft.image();
    if (ClusterFeatures.formats(image) < REVOCATION_FORMATS_LEVEL) {
      return;
    }
    NodeRevocations.revoke(image, node.id(), () -> context.topicIds().get().toString())
        .ifPresent(record -> {
          draft.add(record);
          for (String token : image.security().bearerTokenIds()) {
            draft.add(
                new MetadataRecord.SecurityChanged(
                    new SecurityRecord.DelegationTokenRemoved(token)));
          }
        });
  }

  /** Checks that the node in a voter change is registered with the given directory ID. */
  static Decision<MetadataReply.Done> checkVoter(
      MetadataImage image, MetadataCommand.ChangeVoter command) {
    NodeImage node = image.members().get(command.nodeId());
    MetadataReply.Done reply;
    if (node == null) {
      reply =
          new MetadataReply.Done(
              command.votes() ? Errors.BROKER_ID_NOT_REGISTERED : Errors.VOTER_NOT_FOUND,
              "Node "
                  + command.nodeId()
                  + (command.votes()
                      ? " is not registered: start it and join it to the cluster first"
                      : " is not a voter: it is no longer registered"));
    } else if (!node.logDirs().contains(command.directoryId())) {
      reply =
          new MetadataReply.Done(
              command.votes() ? Errors.INVALID_REQUEST : Errors.VOTER_NOT_FOUND,
              "Node "
                  + node.id()
                  + " has data directory "
                  + node.logDirs().getFirst()
                  + ", not "
                  + command.directoryId());
    } else {
      reply = new MetadataReply.Done(Errors.NONE, "");
    }
    return new Draft(image).decided(reply);
  }

  static Decision<MetadataReply.ProducerIdBlock> allocateProducerIds(
      MetadataImage image, MetadataCommand.AllocateProducerIds command) {
    Draft draft = new Draft(image);
    try {
      NodeImage _ = registered(image, command.nodeId(), command.nodeEpoch());
    } catch (Rejection e) {
      return draft.decided(new MetadataReply.ProducerIdBlock(e.error(), -1, 0));
    }
    long first = image.next().producerId();
    if (first > Long.MAX_VALUE - PRODUCER_ID_BLOCK_SIZE) {
      return draft.decided(new MetadataReply.ProducerIdBlock(Errors.UNKNOWN_SERVER_ERROR, -1, 0));
    }
    draft.add(new MetadataRecord.ProducerIdsAllocated(first + PRODUCER_ID_BLOCK_SIZE));
    return draft.decided(
        new MetadataReply.ProducerIdBlock(Errors.NONE, first, PRODUCER_ID_BLOCK_SIZE));
  }

  /**
   * Returns the registration that a command refers to.
   *
   * @throws Rejection if the node is not registered or has a different epoch
   */
  static NodeImage registered(MetadataImage image, int nodeId, long nodeEpoch) {
    @Nullable NodeImage node = image.members().get(nodeId);
    if (node == null) {
      throw new Rejection(Errors.BROKER_ID_NOT_REGISTERED, "Node " + nodeId + " is not registered");
    }
    if (node.nodeEpoch() != nodeEpoch) {
      throw new Rejection(
          Errors.STALE_BROKER_EPOCH,
          "Node "
              + nodeId
              + " is registered with epoch "
              + node.nodeEpoch()
              + ", but the request has "
              + nodeEpoch);
    }
    return node;
  }

  private static IntPredicate canLead(MetadataImage image) {
    return node -> image.canLead(node);
  }

  static List<ReplicaSetImage> setsOf(MetadataImage image, int nodeId) {
    return image.replicaSets().values().stream()
        .filter(set -> set.replicas().contains(nodeId))
        .sorted(Comparator.comparingInt(ReplicaSetImage::id))
        .toList();
  }
}
