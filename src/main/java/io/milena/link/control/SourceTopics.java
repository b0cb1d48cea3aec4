package io.milena.link.control;

import static java.util.Objects.requireNonNull;

import io.milena.broker.AuditLog;
import io.milena.link.LinkAcls;
import io.milena.link.LinkedTopic;
import io.milena.link.MirroredSettings;
import io.milena.link.SourceAcls;
import io.milena.link.client.Brokers;
import io.milena.link.client.ClusterAdmin;
import io.milena.link.client.LocalBrokers;
import io.milena.link.client.SourceClient;
import io.milena.link.client.SourceLayout;
import io.milena.metadata.command.MetadataCommand;
import io.milena.metadata.command.MetadataCommand.ConfigChange;
import io.milena.metadata.command.MetadataCommand.NewTopic;
import io.milena.metadata.config.CordonedDirs;
import io.milena.metadata.config.SchemaValidation;
import io.milena.metadata.image.ClusterFeatures;
import io.milena.metadata.image.Link;
import io.milena.metadata.image.LinkRecord;
import io.milena.metadata.image.LinksImage;
import io.milena.metadata.image.MetadataImage;
import io.milena.metadata.image.MetadataReplay;
import io.milena.metadata.image.Mirror;
import io.milena.metadata.image.TopicImage;
import io.milena.metadata.image.security.Acl;
import io.milena.metadata.image.security.QuotaEntity;
import io.milena.security.AclAuthorizer;
import io.milena.security.Authorizer;
import io.milena.security.Explanation;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalDouble;
import java.util.Set;
import java.util.stream.Gatherers;
import java.util.stream.Stream;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.errors.ClusterAuthorizationException;
import org.apache.kafka.common.errors.TopicExistsException;
import org.apache.kafka.common.message.DescribeConfigsResponseData;
import org.apache.kafka.common.message.MetadataResponseData.MetadataResponsePartition;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;

/** Some topics of the source with their settings, and what this cluster needs to mirror them. */
final class SourceTopics {

  private static final int ACLS_PER_COMMAND = 200;

  private final LocalBrokers local;
  private final Link link;
  private final ClusterAdmin admin;
  private final SourceLayout layout;
  private final List<String> names;
  private final Map<String, DescribeConfigsResponseData.DescribeConfigsResult> settings;
  private final Collection<String> notes;

  /**
   * Reads the settings of the topics.
   *
   * @param notes receives everything that is not copied
   */
  SourceTopics(
      LocalBrokers local,
      Link link,
      SourceClient source,
      SourceLayout layout,
      List<String> names,
      Collection<String> notes) {
    this.local = local;
    this.link = link;
    this.admin = new ClusterAdmin(source);
    this.layout = layout;
    this.names = names;
    this.notes = notes;
    this.settings = admin.settings(ConfigResource.Type.TOPIC, names);
  }

  /** Runs an action, and adds its failure to a collection instead of throwing it. */
  static void noting(Collection<String> failures, String prefix, Runnable action) {
    try {
      action.run();
    } catch (KafkaException failure) {
      failures.add(prefix + failure.getMessage());
    }
  }

  /**
   * Returns whether a topic is that of the schemas, and any link has copied it from this source.
   */
  static boolean areCopiedSchemas(LocalBrokers local, SourceLayout layout, String name) {
    return name.equals(SchemaValidation.TOPIC) && layout.copyIn(local.image(), name) != null;
  }

  /** Returns the mirror of a topic, with the overrides that this cluster does not have yet. */
  NewTopic plan(String name) {
    var described = requireNonNull(settings.get(name));
    Brokers.check(described.errorCode(), "read the settings of " + name + " in the source");
    MirroredSettings mirrored =
        MirroredSettings.of(
            described.configs(),
            local.settings(name),
            local.image().overrides(MetadataReplay.topicResource(name)).keySet());
    mirrored.notes().forEach(note -> notes.add(name + ": " + note));
    List<MetadataResponsePartition> partitions = layout.topic(name).partitions();
    // A partition that is being reassigned has additional replicas.
    int theirs = partitions.stream().mapToInt(each -> each.replicaNodes().size()).min().orElse(1);
    int replicas =
        Math.min(
            Math.max(
                theirs, Integer.parseInt(local.node().config("default.replication.factor").trim())),
            CordonedDirs.uncordonedNodes(local.image()).size());
    if (replicas < theirs) {
      notes.add("this cluster has too few nodes for the source's replication factor of " + theirs);
    }
    return new NewTopic(name, partitions.size(), replicas, Map.of(), mirrored.overrides(), false);
  }

  /** Throws the error that the metadata rules or the operator's policy have for a new topic. */
  void validate(NewTopic topic) {
    if (local.image().topic(topic.name()) != null) {
      throw new TopicExistsException(
          "this cluster has another topic of that name, so it is not mirrored");
    }
    var result =
        local
            .await(
                local
                    .node()
                    .policies()
                    .forRequests()
                    .submit(new MetadataCommand.CreateTopics(List.of(topic), true)))
            .topics()
            .getFirst();
    if (result.error() != Errors.NONE) {
      throw result.error().exception(result.message());
    }
  }

  /**
   * Creates the mirror of a topic, or updates its partitions and settings if it is being copied.
   */
  void copyTopic(String name) {
    MetadataImage image = local.image();
    Mirror mirror = image.topics().mirror(name);
    Uuid sourceId = layout.topic(name).topicId();
    NewTopic plan = plan(name);
    if (mirror == null || !mirror.link().equals(link.name())) {
      validate(plan);
      local.submit(
          new MetadataCommand.CreateMirror(
              plan, Mirror.starting(link.name(), sourceId, local.nowMs(), 0)));
      return;
    }
    TopicImage topic = requireNonNull(image.topic(name));
    if (!mirror.state().fetches() || new LinkedTopic(topic, mirror).isRecreated(sourceId)) {
      return;
    }
    if (plan.partitionCount() > topic.partitions().size()) {
      local.submit(new MetadataCommand.CreateMirror(plan, mirror));
    }
    List<ConfigChange> changes = new ArrayList<>();
    plan.configs()
        .forEach((key, value) ->
            changes.add(new ConfigChange(key, ConfigChange.Operation.SET, Optional.of(value))));
    if (!changes.isEmpty()) {
      local.submitItems(
          new MetadataCommand.AlterConfigs(
              List.of(
                  new MetadataCommand.ConfigChanges(
                      MetadataReplay.topicResource(name), changes, false)),
              false));
    }
  }

  /** Returns the ACLs to copy, or empty if the source has no authorizer or does not show them. */
  Optional<List<Acl>> acls() {
    try {
      Optional<List<Acl>> acls = admin.acls().map(all -> LinkAcls.copied(all, names));
      if (acls.isPresent() && !enforcesStoredAcls()) {
        notes.add(
            local.node().authorizer().equals(Authorizer.NONE)
                ? "the source has an authorizer, but this cluster has none: ACLs are not copied,"
                    + " and every client can read the mirrors"
                : "ACLs are not copied, because this cluster has a custom authorizer");
      }
      return acls;
    } catch (ClusterAuthorizationException denied) {
      notes.add(
          "ACLs are not copied and groups may be missed, because the link lacks DESCRIBE on the"
              + " source cluster");
      return Optional.empty();
    }
  }

  /** The ACLs and quotas of the source that have been copied. */
  static final class CopiedSecurity {
    /** Null until the first copy, before which the metadata has them. */
    private @Nullable Set<Acl> acls;

    private Map<QuotaEntity, Map<String, Double>> quotas = Map.of();
  }

  /**
   * Adds the ACLs and quotas that are new in the source, and removes the permissions that it has
   * revoked. The others are not copied again, because a source that mirrors this cluster would undo
   * every change here.
   */
  void copySecurity(CopiedSecurity copied) {
    acls()
        .filter(_ -> enforcesStoredAcls())
        .ifPresent(theirs -> {
          LinksImage links = local.image().topics().links();
          Set<Acl> earlier = copied.acls == null ? links.sourceAcls(link.name()) : copied.acls;
          Set<Acl> ours = new HashSet<>(local.image().security().acls());
          links.acls().minus(link.name()).values().forEach(ours::removeAll);
          SourceAcls compared = SourceAcls.compare(earlier, theirs, ours, names);
          revoke(compared.revoked());
          copyAcls(theirs, earlier);
          remember(compared.known(), links.sourceAcls(link.name()));
          copied.acls = compared.known();
        });
    noting(
        notes,
        "quotas are not copied: ",
        () -> {
          Map<QuotaEntity, Map<String, Double>> theirs = admin.quotas();
          Map<QuotaEntity, Map<String, Double>> changed = new HashMap<>(theirs);
          changed.entrySet().removeAll(copied.quotas.entrySet());
          copyQuotas(changed, false);
          copied.quotas = theirs;
        });
  }

  private void revoke(List<Acl> acls) {
    for (List<Acl> some : acls.stream().gather(Gatherers.windowFixed(ACLS_PER_COMMAND)).toList()) {
      List<MetadataCommand.AclFilter> filters =
          some.stream().map(MetadataCommand.AclFilter::matching).toList();
      var _ = local.await(local.node().metadata().submit(new MetadataCommand.DeleteAcls(filters)));
      some.forEach(acl ->
          AuditLog.copied(
              link.name(), "the removal of the rule that " + Explanation.describe(acl)));
    }
  }

  /** Stores the source's ACLs, so that a removal is also noticed after a restart of the link. */
  private void remember(Set<Acl> known, Set<Acl> stored) {
    if (ClusterFeatures.formats(local.image()) >= LinkRecord.SourceAclChanged.FORMATS_LEVEL) {
      Stream.concat(known.stream(), stored.stream())
          .filter(acl -> known.contains(acl) != stored.contains(acl))
          .map(acl -> new LinkRecord.SourceAclChanged(link.name(), acl, known.contains(acl)))
          .gather(Gatherers.windowFixed(ACLS_PER_COMMAND))
          .forEach(some -> local.submit(new MetadataCommand.RecordSourceAcls(some)));
    }
  }

  private boolean enforcesStoredAcls() {
    return local.node().authorizer() instanceof AclAuthorizer;
  }

  private void copyAcls(List<Acl> theirs, Set<Acl> copied) {
    Set<Acl> present = local.image().security().acls();
    List<Acl> missing = new ArrayList<>();
    for (Acl acl : theirs) {
      if (!present.contains(acl) && copied.contains(acl)) {
        notes.add(
            "the rule that %s was deleted here: delete it in the source too"
                .formatted(Explanation.describe(acl)));
      } else if (!present.contains(acl)) {
        missing.add(acl);
      }
    }
    if (!missing.isEmpty()) {
      local.submitItems(new MetadataCommand.CreateAcls(missing));
      missing.forEach(
          acl -> AuditLog.copied(link.name(), "the rule that " + Explanation.describe(acl)));
    }
    Set<Acl> known = Set.copyOf(theirs);
    LinkAcls.copied(present, names).stream()
        .filter(acl -> !known.contains(acl))
        .forEach(
            acl -> notes.add("only this cluster has the rule that " + Explanation.describe(acl)));
  }

  /** Sets the quotas that differ, or only validates them. */
  void copyQuotas(Map<QuotaEntity, Map<String, Double>> quotas, boolean validateOnly) {
    List<MetadataCommand.QuotaChanges> changes = new ArrayList<>();
    quotas.forEach((entity, values) -> {
      Map<String, Double> present = local.image().security().quotas().get(entity);
      if (present == null || !present.entrySet().containsAll(values.entrySet())) {
        changes.add(
            new MetadataCommand.QuotaChanges(
                entity,
                values.entrySet().stream()
                    .map(each ->
                        new MetadataCommand.QuotaChange(
                            each.getKey(), OptionalDouble.of(each.getValue())))
                    .toList()));
      }
    });
    if (!changes.isEmpty()) {
      local.submitItems(new MetadataCommand.AlterClientQuotas(changes, validateOnly));
    }
  }
}
