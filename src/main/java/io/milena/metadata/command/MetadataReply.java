package io.milena.metadata.command;

import io.milena.metadata.image.ReplicaSetImage;
import io.milena.metadata.image.security.Acl;
import java.util.List;
import java.util.Optional;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.protocol.Errors;

/**
 * The quorum leader's reply to a command. A rejection is a reply with an error code, not an
 * exception.
 */
public sealed interface MetadataReply {

  /** The result of a command that consists of a single operation. */
  record Done(Errors error, String message) implements MetadataReply {}

  /**
   * The result of a node registration.
   *
   * @param nodeEpoch the epoch of the new registration
   */
  record NodeRegistered(Errors error, String message, long nodeEpoch) implements MetadataReply {}

  /**
   * The current leader of a set, whether or not the command succeeded.
   *
   * @param leader the leader's node ID, or {@link ReplicaSetImage#NO_LEADER}
   * @param leaderEpoch the current leader epoch, or -1 if the set does not exist
   */
  record LeadershipDecided(Errors error, String message, int leader, int leaderEpoch)
      implements MetadataReply {}

  /**
   * A block of consecutive producer IDs.
   *
   * @param firstProducerId the first ID of the block
   * @param count the number of IDs in the block
   */
  record ProducerIdBlock(Errors error, long firstProducerId, int count) implements MetadataReply {}

  /** One result for each requested topic, in request order. */
  record TopicsCreated(List<TopicCreated> topics) implements MetadataReply {}

  /**
   * The result of creating one topic.
   *
   * @param topicId the new topic's ID, if {@code error} is NONE
   */
  record TopicCreated(
      String name,
      Errors error,
      String message,
      Optional<Uuid> topicId,
      int partitionCount,
      int replicationFactor) {}

  /** One result for each requested topic, in request order. */
  record TopicsDeleted(List<TopicDeleted> topics) implements MetadataReply {}

  /** The result of deleting one topic. The name and the ID are present if they are known. */
  record TopicDeleted(
      Optional<String> name, Optional<Uuid> topicId, Errors error, String message) {}

  /** One result for each requested item, in request order. */
  record ItemResults<K>(List<ItemResult<K>> results) implements MetadataReply {}

  /**
   * The result for one item.
   *
   * @param key identifies the item
   */
  record ItemResult<K>(K key, Errors error, String message) {

    public boolean isDone() {
      return error == Errors.NONE;
    }
  }

  /** One result for each filter, in request order. */
  record AclsDeleted(List<AclsOfFilter> filters) implements MetadataReply {}

  /**
   * The result for one filter.
   *
   * @param acls the ACLs that matched and were removed
   */
  record AclsOfFilter(Errors error, String message, List<Acl> acls) {}
}
