package io.milena.metadata.image;

import io.milena.common.BytesReader;
import io.milena.common.BytesWriter;
import io.milena.common.UnreadableBytesException;
import io.milena.metadata.image.security.SecurityRecord;
import io.milena.metadata.image.security.SecurityRecordCodec;
import io.milena.metadata.image.tier.TierPointer;
import io.milena.metadata.image.tier.TierState;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.config.ConfigResource;

/**
 * Serializes metadata log entries and snapshots.
 *
 * <pre>
 * entry     version u8 · count varint · record...
 * snapshot  version u8 · appliedIndex, nextProducerId, nextReplicaSetId, nextNodeEpoch varlong
 *           · count varint · record...: those that build the image from an empty one
 *           · count varint · deleted topic ID...
 *           · count varint · (topic ID, partition, node, leader epoch)...
 * record    type u8 · the record's fields in their order
 * </pre>
 *
 * <p>Values are encoded by {@link BytesWriter}. Equal records produce identical bytes.
 *
 * <p>A new record type or field requires a new version. That version is written only after the
 * cluster has finalized it ({@link ClusterFeatures#FORMATS}), so that nodes of the previous release
 * can remain in the cluster until then. A reader rejects all versions that it does not support.
 */
public final class MetadataRecordCodec {

  /** The newest version that this release supports. */
  public static final short NEWEST = 11;

  /** The oldest version that this release supports. */
  public static final short OLDEST = 10;

  private static final int CLUSTER_CREATED = 1;
  private static final int NODE_REGISTERED = 2;
  private static final int NODE_CHANGED = 3;
  private static final int REPLICA_SET_CHANGED = 4;
  private static final int REPLICA_SET_REMOVED = 5;
  private static final int TOPIC_CREATED = 6;
  private static final int PARTITIONS_ADDED = 7;
  private static final int TOPIC_DELETED = 8;
  private static final int CONFIGS_CHANGED = 9;
  private static final int PRODUCER_IDS_ALLOCATED = 10;
  private static final int REQUEST_APPLIED = 24;
  private static final int PARTITIONS_MOVED = 11;
  private static final int NODE_UNREGISTERED = 12;
  private static final int FEATURE_CHANGED = 13;
  private static final int SECURITY_CHANGED = 14;
  private static final int BALANCE_CHANGED = 15;
  private static final int TIER_STATE_CHANGED = 16;
  private static final int TIER_POINTER_CHANGED = 18;
  private static final int LINK_CHANGED = 17;

  private MetadataRecordCodec() {}

  /**
   * Serializes the records of one log entry.
   *
   * @param version the version returned by {@link ClusterFeatures#formats}
   */
  public static byte[] encode(List<MetadataRecord> records, short version) {
    BytesWriter out = new BytesWriter();
    out.u8(version);
    writeAll(out, records);
    return out.toByteArray();
  }

  /**
   * Deserializes the output of {@link #encode}.
   *
   * @throws UnreadableBytesException if the bytes are corrupt or have an unsupported version
   */
  public static List<MetadataRecord> decode(byte[] bytes) {
    BytesReader in = open(bytes, "metadata entry");
    return in.readFully(() -> readAll(in));
  }

  /** Serializes an image as a snapshot. */
  public static byte[] encodeImage(MetadataImage image) {
    BytesWriter out = new BytesWriter();
    out.u8(ClusterFeatures.formats(image));
    out.number(image.appliedIndex());
    out.number(image.next().producerId());
    out.number(image.next().replicaSetId());
    out.number(image.next().nodeEpoch());
    writeAll(out, recordsOf(image));
    image.topics().removed().write(out);
    return out.toByteArray();
  }

  /**
   * Deserializes the output of {@link #encodeImage}.
   *
   * @throws UnreadableBytesException if the bytes are corrupt or have an unsupported version
   */
  public static MetadataImage decodeImage(byte[] bytes) {
    BytesReader in = open(bytes, "metadata snapshot");
    return in.readFully(() -> {
      long appliedIndex = in.number();
      MetadataImage.Next next = new MetadataImage.Next(in.number(), in.int32(), in.number());
      MetadataImage image = MetadataImage.EMPTY;
      for (MetadataRecord record : readAll(in)) {
        image = MetadataReplay.replay(image, record);
      }
      image = image.withTopics(image.topics().withRemoved(RemovedReplicas.read(in)));
      return image.withIndex(appliedIndex).withNext(next);
    });
  }

  /** Returns the records that rebuild the image from an empty one, in a deterministic order. */
  static List<MetadataRecord> recordsOf(MetadataImage image) {
    List<MetadataRecord> records = new ArrayList<>();
    image.clusterId().ifPresent(id -> records.add(new MetadataRecord.ClusterCreated(id)));
    new TreeMap<>(image.members())
        .values()
        .forEach(node -> records.add(new MetadataRecord.NodeRegistered(node)));
    new TreeMap<>(image.replicaSets())
        .values()
        .forEach(set -> records.add(new MetadataRecord.ReplicaSetChanged(set)));
    new TreeMap<>(image.topicsByName())
        .values()
        .forEach(topic ->
            records.add(
                new MetadataRecord.TopicCreated(
                    topic.name(),
                    topic.id(),
                    topic.internal(),
                    topic.partitions().stream().map(PartitionImage::replicaSetId).toList())));
    if (!image.tier().state().equals(TierState.NONE)) {
      records.add(new MetadataRecord.TierStateChanged(image.tier().state()));
    }
    new TreeMap<>(image.tier().pointers())
        .forEach((topicId, pointers) ->
            new TreeMap<>(pointers)
                .forEach((partition, pointer) ->
                    records.add(
                        new MetadataRecord.TierPointerChanged(topicId, partition, pointer))));
    image.topics().links().toRecords().stream()
        .map(MetadataRecord.LinkChanged::new)
        .forEach(records::add);
    new TreeMap<>(image.features())
        .forEach((name, level) -> records.add(new MetadataRecord.FeatureChanged(name, level)));
    image.configs().entrySet().stream()
        .sorted(
            Map.Entry.comparingByKey(
                Comparator.comparing(ConfigResource::type).thenComparing(ConfigResource::name)))
        .forEach(entry -> {
          Map<String, Optional<String>> overrides = new TreeMap<>();
          entry.getValue().forEach((name, value) -> overrides.put(name, Optional.of(value)));
          records.add(new MetadataRecord.ConfigsChanged(entry.getKey(), overrides));
        });
    image
        .security()
        .toRecords()
        .forEach(change -> records.add(new MetadataRecord.SecurityChanged(change)));
    image.balance().toRecords().stream()
        .map(MetadataRecord.BalanceChanged::new)
        .forEach(records::add);
    return records;
  }

  private static BytesReader open(byte[] bytes, String description) {
    BytesReader in = new BytesReader(bytes, description);
    if (bytes.length == 0) {
      throw new UnreadableBytesException("empty " + description);
    }
    int version = in.u8();
    if (version < OLDEST || version > NEWEST) {
      throw new UnsupportedFormatException(version);
    }
    return in;
  }

  private static void writeAll(BytesWriter out, List<MetadataRecord> records) {
    out.number(records.size());
    for (MetadataRecord record : records) {
      write(out, record);
    }
  }

  private static List<MetadataRecord> readAll(BytesReader in) {
    return in.list(() -> read(in));
  }

  private static void write(BytesWriter out, MetadataRecord record) {
    switch (record) {
      case MetadataRecord.ClusterCreated(Uuid clusterId) -> {
        out.u8(CLUSTER_CREATED);
        out.uuid(clusterId);
      }
      case MetadataRecord.NodeRegistered(NodeImage node) -> {
        out.u8(NODE_REGISTERED);
        writeNode(out, node);
      }
      case MetadataRecord.NodeChanged changed -> {
        out.u8(NODE_CHANGED);
        out.number(changed.nodeId());
        out.bool(changed.fenced());
        out.bool(changed.controlledShutdown());
      }
      case MetadataRecord.NodeUnregistered(int nodeId) -> {
        out.u8(NODE_UNREGISTERED);
        out.number(nodeId);
      }
      case MetadataRecord.FeatureChanged(String name, short level) -> {
        out.u8(FEATURE_CHANGED);
        out.string(name);
        out.number(level);
      }
      case MetadataRecord.ReplicaSetChanged(ReplicaSetImage set) -> {
        out.u8(REPLICA_SET_CHANGED);
        writeSet(out, set);
      }
      case MetadataRecord.ReplicaSetRemoved(int id) -> {
        out.u8(REPLICA_SET_REMOVED);
        out.number(id);
      }
      case MetadataRecord.TopicCreated created -> {
        out.u8(TOPIC_CREATED);
        out.string(created.name());
        out.uuid(created.id());
        out.bool(created.internal());
        out.ints(created.replicaSetIds());
      }
      case MetadataRecord.PartitionsAdded(Uuid topicId, List<Integer> replicaSetIds) -> {
        out.u8(PARTITIONS_ADDED);
        out.uuid(topicId);
        out.ints(replicaSetIds);
      }
      case MetadataRecord.PartitionsMoved moved -> {
        out.u8(PARTITIONS_MOVED);
        out.uuid(moved.topicId());
        out.number(moved.replicaSetIds().size());
        new TreeMap<>(moved.replicaSetIds())
            .forEach((partition, set) -> {
              out.number(partition);
              out.number(set);
            });
      }
      case MetadataRecord.TierStateChanged(TierState state) -> {
        out.u8(TIER_STATE_CHANGED);
        state.write(out);
      }
      case MetadataRecord.TierPointerChanged(Uuid topicId, int partition, TierPointer pointer) -> {
        out.u8(TIER_POINTER_CHANGED);
        out.uuid(topicId);
        out.number(partition);
        pointer.write(out);
      }
      case MetadataRecord.TopicDeleted(Uuid topicId) -> {
        out.u8(TOPIC_DELETED);
        out.uuid(topicId);
      }
      case MetadataRecord.ConfigsChanged changed -> {
        out.u8(CONFIGS_CHANGED);
        out.u8(changed.resource().type().id());
        out.string(changed.resource().name());
        out.number(changed.changes().size());
        new TreeMap<>(changed.changes())
            .forEach((name, value) -> {
              out.string(name);
              out.optional(value);
            });
      }
      case MetadataRecord.RequestApplied(long requestId) -> {
        out.u8(REQUEST_APPLIED);
        out.number(requestId);
      }
      case MetadataRecord.ProducerIdsAllocated(long nextProducerId) -> {
        out.u8(PRODUCER_IDS_ALLOCATED);
        out.number(nextProducerId);
      }
      case MetadataRecord.LinkChanged(LinkRecord change) -> {
        out.u8(LINK_CHANGED);
        LinkRecordCodec.write(out, change);
      }
      case MetadataRecord.SecurityChanged(SecurityRecord change) -> {
        out.u8(SECURITY_CHANGED);
        SecurityRecordCodec.write(out, change);
      }
      case MetadataRecord.BalanceChanged(BalanceRecord change) -> {
        out.u8(BALANCE_CHANGED);
        BalanceRecordCodec.write(out, change);
      }
    }
  }

  private static MetadataRecord read(BytesReader in) {
    int type = in.u8();
    return switch (type) {
      case CLUSTER_CREATED -> new MetadataRecord.ClusterCreated(in.uuid());
      case NODE_REGISTERED -> new MetadataRecord.NodeRegistered(readNode(in));
      case NODE_CHANGED -> new MetadataRecord.NodeChanged(in.int32(), in.bool(), in.bool());
      case NODE_UNREGISTERED -> new MetadataRecord.NodeUnregistered(in.int32());
      case FEATURE_CHANGED -> new MetadataRecord.FeatureChanged(in.string(), (short) in.int32());
      case REPLICA_SET_CHANGED -> new MetadataRecord.ReplicaSetChanged(readSet(in));
      case REPLICA_SET_REMOVED -> new MetadataRecord.ReplicaSetRemoved(in.int32());
      case TOPIC_CREATED ->
          new MetadataRecord.TopicCreated(in.string(), in.uuid(), in.bool(), in.ints());
      case PARTITIONS_ADDED -> new MetadataRecord.PartitionsAdded(in.uuid(), in.ints());
      case PARTITIONS_MOVED -> readMoves(in);
      case TIER_STATE_CHANGED -> new MetadataRecord.TierStateChanged(TierState.read(in));
      case TIER_POINTER_CHANGED ->
          new MetadataRecord.TierPointerChanged(in.uuid(), in.int32(), TierPointer.read(in));
      case TOPIC_DELETED -> new MetadataRecord.TopicDeleted(in.uuid());
      case CONFIGS_CHANGED -> readConfigs(in);
      case REQUEST_APPLIED -> new MetadataRecord.RequestApplied(in.number());
      case PRODUCER_IDS_ALLOCATED -> new MetadataRecord.ProducerIdsAllocated(in.number());
      case LINK_CHANGED -> new MetadataRecord.LinkChanged(LinkRecordCodec.read(in));
      case SECURITY_CHANGED -> new MetadataRecord.SecurityChanged(SecurityRecordCodec.read(in));
      case BALANCE_CHANGED -> new MetadataRecord.BalanceChanged(BalanceRecordCodec.read(in));
      default -> throw new UnreadableBytesException("unknown metadata record type " + type);
    };
  }

  private static void writeNode(BytesWriter out, NodeImage node) {
    out.number(node.id());
    out.uuid(node.incarnation());
    out.number(node.nodeEpoch());
    out.number(node.endpoints().size());
    for (NodeImage.Endpoint endpoint : node.endpoints()) {
      out.string(endpoint.listener());
      out.string(endpoint.host());
      out.number(endpoint.port());
      out.string(endpoint.securityProtocol());
    }
    out.string(node.clusterAddress().host());
    out.number(node.clusterAddress().port());
    out.optional(node.rack());
    out.number(node.logDirs().size());
    node.logDirs().forEach(out::uuid);
    out.bool(node.fenced());
    out.bool(node.controlledShutdown());
    out.bool(node.fsyncByDefault());
    out.number(node.features().size());
    new TreeMap<>(node.features())
        .forEach((name, levels) -> {
          out.string(name);
          out.number(levels.min());
          out.number(levels.max());
        });
    out.number(node.heapBytes());
    out.u8(node.role().code());
  }

  private static NodeImage readNode(BytesReader in) {
    return new NodeImage(
        in.int32(),
        in.uuid(),
        in.number(),
        in.list(() -> new NodeImage.Endpoint(in.string(), in.string(), in.int32(), in.string())),
        new NodeImage.ClusterAddress(in.string(), in.int32()),
        in.optional(),
        in.list(in::uuid),
        in.bool(),
        in.bool(),
        in.bool(),
        readFeatures(in),
        in.number(),
        readRole(in));
  }

  private static NodeRole readRole(BytesReader in) {
    int code = in.u8();
    for (NodeRole role : NodeRole.values()) {
      if (role.code() == code) {
        return role;
      }
    }
    throw new UnreadableBytesException("unknown node role " + code);
  }

  private static Map<String, ClusterFeatures.Levels> readFeatures(BytesReader in) {
    Map<String, ClusterFeatures.Levels> features = new TreeMap<>();
    int count = in.count();
    for (int i = 0; i < count; i++) {
      features.put(in.string(), new ClusterFeatures.Levels((short) in.int32(), (short) in.int32()));
    }
    return features;
  }

  private static void writeSet(BytesWriter out, ReplicaSetImage set) {
    out.number(set.id());
    out.list(
        set.members().all,
        replica -> {
          out.number(replica.nodeId());
          out.u8(replica.state().code);
          out.bool(replica.isOffline());
          out.bool(replica.isAdding());
          out.bool(replica.isRemoving());
          out.bool(replica.isVerified());
        });
    out.number(set.leader());
    out.number(set.leaderEpoch());
    out.number(set.partitionEpoch());
    out.bool(set.detached());
    out.number(set.placedLeader());
    out.number(set.lossAcceptedEpoch());
    out.number(set.unconfirmedEpoch());
    out.list(
        List.copyOf(new TreeMap<>(set.configs()).entrySet()),
        config -> {
          out.string(config.getKey());
          out.string(config.getValue());
        });
  }

  private static ReplicaSetImage readSet(BytesReader in) {
    return new ReplicaSetImage(
        in.int32(),
        new ReplicaList(in.list(() -> readReplica(in))),
        in.int32(),
        in.int32(),
        in.int32(),
        in.bool(),
        in.int32(),
        in.int32(),
        in.int32(),
        readSetConfigs(in));
  }

  private static Map<String, String> readSetConfigs(BytesReader in) {
    Map<String, String> configs = new TreeMap<>();
    for (int left = in.count(); left > 0; left--) {
      configs.put(in.string(), in.string());
    }
    return Map.copyOf(configs);
  }

  private static ReplicaImage readReplica(BytesReader in) {
    int nodeId = in.int32();
    int code = in.u8();
    for (ReplicaState state : ReplicaState.values()) {
      if (state.code == code) {
        return new ReplicaImage(nodeId, state, in.bool(), in.bool(), in.bool(), in.bool());
      }
    }
    throw new UnreadableBytesException("unknown replica state " + code);
  }

  private static MetadataRecord readMoves(BytesReader in) {
    Uuid topicId = in.uuid();
    Map<Integer, Integer> sets = new TreeMap<>();
    int count = in.count();
    for (int i = 0; i < count; i++) {
      sets.put(in.int32(), in.int32());
    }
    return new MetadataRecord.PartitionsMoved(topicId, sets);
  }

  private static MetadataRecord readConfigs(BytesReader in) {
    ConfigResource resource =
        new ConfigResource(ConfigResource.Type.forId((byte) in.u8()), in.string());
    Map<String, Optional<String>> changes = new TreeMap<>();
    int count = in.count();
    for (int i = 0; i < count; i++) {
      changes.put(in.string(), in.optional());
    }
    return new MetadataRecord.ConfigsChanged(resource, changes);
  }
}
