package io.milena.apply.plan;

import io.milena.metadata.image.security.Acl;
import io.milena.schema.SchemaContent;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.admin.ScramMechanism;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.quota.ClientQuotaEntity;
import org.jspecify.annotations.Nullable;

/**
 * The request that performs a change. Its text identifies it in a {@linkplain Plan#id plan's ID},
 * so it has no secret and no path, and its maps are sorted.
 */
public sealed interface Step {

  /** Creates a topic. A missing count selects the cluster's default. */
  record CreateTopic(
      @Nullable Integer partitions, @Nullable Integer replicas, Map<String, String> config)
      implements Step {}

  /** Sets and removes settings of a topic or a group. */
  record Configure(ConfigResource.Type type, Map<String, String> set, List<String> removed)
      implements Step {}

  /** Increases the number of partitions to a total. */
  record AddPartitions(int total) implements Step {}

  /** Changes the replication factor. */
  record SetReplicas(int factor) implements Step {}

  /** Deletes a topic by its ID, so that a new topic of the same name is safe. */
  record DeleteTopic(Uuid id) implements Step {}

  /** Sets the compatibility level of a subject. */
  record SetCompatibility(String level) implements Step {}

  /** Registers the next version of a subject. */
  record Register(SchemaContent content) implements Step {}

  /** Soft-deletes a subject. */
  record DeleteSubject() implements Step {}

  /** Creates a user, or replaces its password, with the value of a reference. */
  record SetPassword(String reference) implements Step {}

  /** Deletes the credentials of a user. */
  record DeleteUser(List<ScramMechanism> mechanisms) implements Step {}

  /** Adds an ACL. */
  record AddAcl(Acl acl) implements Step {}

  /** Removes an ACL. */
  record RemoveAcl(Acl acl) implements Step {}

  /** Sets and removes quotas of an entity. */
  record SetQuotas(ClientQuotaEntity entity, Map<String, Double> set, List<String> removed)
      implements Step {}

  /** Applies the file of a pipeline. */
  record ApplyPipeline(String text, boolean readsTopics) implements Step {}

  /** Removes a pipeline. */
  record RemovePipeline() implements Step {}

  /** Applies the SQL script, of which the text is a statement or all. */
  record ApplySql(String text) implements Step {}
}
