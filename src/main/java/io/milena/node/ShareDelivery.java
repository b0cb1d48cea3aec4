package io.milena.node;

import akka.actor.typed.ActorSystem;
import akka.actor.typed.DispatcherSelector;
import io.milena.api.share.jobs.JobApi;
import io.milena.api.share.jobs.JobEnvironment;
import io.milena.broker.NodeIdentity;
import io.milena.broker.Policies;
import io.milena.common.Clock;
import io.milena.common.notation.RoutingFilter;
import io.milena.metadata.command.MetadataService;
import io.milena.metadata.config.group.GroupConfigCache;
import io.milena.metadata.config.group.GroupConfigLookup;
import io.milena.network.handler.ApiHandler;
import io.milena.node.settings.component.ReplicaSettings;
import io.milena.security.Authorizer;
import io.milena.share.actor.ShareEnvironment;
import io.milena.share.actor.SharePartitions;
import io.milena.share.api.DeadLetterWriter;
import io.milena.share.api.ShareHandlers;
import io.milena.storage.batch.LogConfig;
import java.util.List;

/** Assembles the components that deliver records to share groups. */
final class ShareDelivery {

  /** Share-partitions may use the maximum heap size divided by this. */
  private static final int HEAP_DIVISOR = 8;

  private ShareDelivery() {}

  /** Returns the share-partitions of a node. */
  static SharePartitions partitions(
      ActorSystem<?> system,
      NodeIdentity identity,
      Services services,
      Policies policies,
      Authorizer authorizer,
      Clock clock) {
    MetadataService metadata = services.metadata();
    GroupConfigLookup configs = new GroupConfigCache(metadata::image, identity.staticConfig());
    ShareEnvironment environment =
        new ShareEnvironment(
            services.shareState(),
            configs,
            text -> RoutingFilter.parse(text)::matches,
            topic -> {
              LogConfig log =
                  ReplicaSettings.ofTopic(metadata.image(), identity.staticConfig(), topic).log();
              return log.delete() ? log.retentionMs() : -1;
            },
            new DeadLetterWriter(
                policies.forRequests(),
                identity,
                services.transactions().peers(),
                authorizer,
                clock),
            Runtime.getRuntime().maxMemory() / HEAP_DIVISOR,
            clock);
    return new SharePartitions(system, environment);
  }

  /** Returns the handlers of ShareFetch and ShareAcknowledge. */
  static List<ApiHandler> handlers(
      SharePartitions partitions,
      NodeIdentity identity,
      Services services,
      int fetchBytesMax,
      Clock clock) {
    MetadataService metadata = services.metadata();
    return ShareHandlers.all(
        services.lookup(),
        partitions,
        services.expiredMembers(),
        new GroupConfigCache(metadata::image, identity.staticConfig()),
        Integer.parseInt(identity.config(metadata.image(), "group.share.max.share.sessions")),
        fetchBytesMax,
        clock);
  }

  /** Returns the inter-node API through which HTTP workers take and acknowledge jobs. */
  static JobApi jobs(
      ActorSystem<?> system,
      SharePartitions partitions,
      NodeIdentity identity,
      Services services,
      Clock clock) {
    return new JobApi(
        new JobEnvironment(
            identity.nodeId(),
            services.lookup(),
            partitions,
            new GroupConfigCache(services.metadata()::image, identity.staticConfig()),
            services.groups().offsetsTopic(),
            services.transactions().peers(),
            system.dispatchers().lookup(DispatcherSelector.blocking()),
            clock));
  }
}
