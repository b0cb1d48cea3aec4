package io.milena.broker.coordinator.actor;

import akka.actor.typed.ActorRef;
import akka.actor.typed.Behavior;
import akka.actor.typed.javadsl.AbstractOnMessageBehavior;
import akka.actor.typed.javadsl.ActorContext;
import akka.actor.typed.javadsl.Behaviors;
import akka.actor.typed.javadsl.TimerScheduler;
import io.milena.broker.coordinator.CoordinatorEvent;
import io.milena.broker.coordinator.CoordinatorKind;
import io.milena.common.Clock;
import io.milena.common.TaskFailures;
import io.milena.metadata.command.MetadataService;
import io.milena.metadata.image.MetadataImage;
import io.milena.metadata.image.PartitionImage;
import io.milena.metadata.image.TopicImage;
import io.milena.replication.Replica;
import io.milena.replication.ReplicaDirectory;
import io.milena.replication.ReplicaRole;
import io.milena.replication.ReplicaView;
import io.milena.replication.actor.Supervision;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.Executor;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;

/**
 * Runs exactly one {@link PartitionActor} for each partition of a coordinator's topic that this
 * node leads. It tracks the metadata image and the local replicas. There is one instance per node
 * and coordinator type.
 */
final class LeadershipActor extends AbstractOnMessageBehavior<LeadershipActor.Command> {

  /**
   * The polling interval while the metadata image names this node as the leader of a partition
   * whose replica is not the leader yet. Polling is needed because a replica that does not exist
   * yet cannot have a listener.
   */
  private static final Duration RECONCILE_INTERVAL = Duration.ofMillis(10);

  sealed interface Command {}

  private record ImageChanged(Set<Uuid> topics, MetadataImage image) implements Command {}

  /** A request for an entity whose partition this node is about to lead. */
  record Early(int partition, StateMachineActor.Serve<?> serve) implements Command {}

  private enum EarlyTimeout implements Command {
    INSTANCE
  }

  private enum Reconcile implements Command {
    INSTANCE
  }

  private record PartitionEnded(int partition, ActorRef<PartitionActor.Command> actor)
      implements Command {}

  private record Leadership(CoordinatorLog log, ActorRef<PartitionActor.Command> actor) {}

  private final int nodeId;
  private final CoordinatorKind kind;
  private final ReplicaDirectory replicas;
  private final String topicName;
  private final Clock clock;
  private final Routes routes;
  private final EntityBudgets budgets;
  private final TaskFailures failures;
  private final Executor loader;
  private final TimerScheduler<Command> timers;
  private final Map<Integer, Leadership> leaderships = new HashMap<>();
  private final Map<Integer, Watch> watches = new HashMap<>();
  private final Map<Integer, EarlyRequests> early = new HashMap<>();
  private final RecentGrowth recentGrowth = new RecentGrowth();
  private MetadataImage image;

  static Behavior<Command> create(
      int nodeId,
      CoordinatorKind kind,
      ReplicaDirectory replicas,
      MetadataService metadata,
      Clock clock,
      Routes routes,
      EntityBudgets budgets,
      TaskFailures failures,
      Executor loader) {
    return Behaviors.setup(context ->
        Behaviors.withTimers(timers -> {
          ActorRef<Command> self = context.getSelf();
          routes.leaderships(self);
          metadata.subscribe((delta, image) -> self.tell(new ImageChanged(delta.topics(), image)));
          self.tell(new ImageChanged(Set.of(), metadata.image()));
          return new LeadershipActor(
              context, nodeId, kind, replicas, clock, routes, budgets, failures, loader, timers);
        }));
  }

  private LeadershipActor(
      ActorContext<Command> context,
      int nodeId,
      CoordinatorKind kind,
      ReplicaDirectory replicas,
      Clock clock,
      Routes routes,
      EntityBudgets budgets,
      TaskFailures failures,
      Executor loader,
      TimerScheduler<Command> timers) {
    super(context);
    this.nodeId = nodeId;
    this.kind = kind;
    this.topicName = kind.settings().topic();
    this.replicas = replicas;
    this.clock = clock;
    this.routes = routes;
    this.budgets = budgets;
    this.failures = failures;
    this.loader = loader;
    this.timers = timers;
    this.image = MetadataImage.EMPTY;
  }

  @Override
  public Behavior<Command> onMessage(Command command) {
    return switch (command) {
      case ImageChanged changed -> onImageChanged(changed);
      case Early(int partition, StateMachineActor.Serve<?> serve) -> onEarly(partition, serve);
      case EarlyTimeout _ -> onEarlyOver();
      case Reconcile _ -> reconcile();
      case PartitionEnded ended -> onPartitionEnded(ended);
    };
  }

  private Behavior<Command> onImageChanged(ImageChanged changed) {
    MetadataImage newer = changed.image();
    if (newer.appliedIndex() < image.appliedIndex()) {
      return this; // The initial image may arrive after a newer one.
    }
    MetadataImage older = image;
    image = newer;
    TopicImage topic = newer.topic(topicName);
    if (topic != null) {
      budgets.claimForReplicas(newer, topic);
    }
    Set<String> deleted = new HashSet<>();
    Map<Uuid, Integer> grown = new TreeMap<>();
    for (Uuid id : changed.topics()) {
      TopicImage before = older.topic(id);
      TopicImage after = newer.topic(id);
      if (before != null && after == null) {
        deleted.add(before.name());
      } else if (before != null
          && after != null
          && after.partitions().size() > before.partitions().size()) {
        grown.put(id, before.partitions().size());
      }
    }
    if (!deleted.isEmpty()) {
      deliver(new CoordinatorEvent.TopicsDeleted(deleted));
    }
    if (!grown.isEmpty()) {
      deliver(new CoordinatorEvent.PartitionsAdded(grown));
      recentGrowth.add(grown, clock.monotonicNanos());
    }
    return reconcile();
  }

  private void deliver(CoordinatorEvent event) {
    leaderships.values().forEach(it -> it.actor().tell(new PartitionActor.DeliverEvent(event)));
  }

  private Behavior<Command> onEarly(int partition, StateMachineActor.Serve<?> serve) {
    Leadership started = leaderships.get(partition);
    if (started != null) {
      started.actor().tell(new PartitionActor.Route(serve));
      return this;
    }
    early.computeIfAbsent(partition, _ -> new EarlyRequests()).hold(serve);
    if (!timers.isTimerActive(EarlyTimeout.INSTANCE)) {
      timers.startSingleTimer(
          EarlyTimeout.INSTANCE, EarlyTimeout.INSTANCE, EarlyRequests.HELD_MAX_TIME);
    }
    return this;
  }

  private Behavior<Command> onEarlyOver() {
    early.values().forEach(requests -> requests.reject(Errors.COORDINATOR_LOAD_IN_PROGRESS));
    early.clear();
    return this;
  }

  /** Starts and stops partition actors to match the partitions that this node leads. */
  private Behavior<Command> reconcile() {
    TopicImage topic = image.topic(topicName);
    Set<Integer> present = new HashSet<>();
    boolean awaited = false;
    if (topic != null) {
      for (PartitionImage partition : topic.partitions()) {
        present.add(partition.partition());
        Replica replica = replicas.find(new TopicPartition(topicName, partition.partition()));
        if (replica == null) {
          end(partition.partition());
          unwatch(partition.partition());
        }
        boolean leads = replica != null && follow(partition.partition(), replica);
        awaited |= !leads && image.replicaSetOf(partition).leader() == nodeId;
      }
    }
    for (int partition : Set.copyOf(leaderships.keySet())) {
      if (!present.contains(partition)) {
        end(partition);
      }
    }
    for (int partition : Set.copyOf(watches.keySet())) {
      if (!present.contains(partition)) {
        unwatch(partition);
      }
    }
    if (awaited) {
      timers.startSingleTimer(Reconcile.INSTANCE, Reconcile.INSTANCE, RECONCILE_INTERVAL);
    }
    return this;
  }

  /**
   * Starts, restarts or stops the partition's actor, and returns whether this node leads the
   * partition.
   */
  private boolean follow(int partition, Replica replica) {
    Watch watch = watches.get(partition);
    if (watch == null || !watch.replica.equals(replica)) {
      unwatch(partition);
      watches.put(partition, new Watch(replica, getContext().getSelf()));
    }
    ReplicaView view = replica.view();
    boolean leads = view.role() == ReplicaRole.LEADER && !replica.isStuck();
    Leadership current = leaderships.get(partition);
    if (current != null
        && (!leads
            || !current.log().replica().equals(replica)
            || current.log().leaderEpoch() != view.leaderEpoch())) {
      end(partition);
      current = null;
    }
    if (leads && current == null) {
      begin(partition, new CoordinatorLog(replica, view.leaderEpoch(), kind, clock, failures));
    }
    return leads;
  }

  private void unwatch(int partition) {
    Watch watch = watches.remove(partition);
    if (watch != null) {
      watch.close();
    }
  }

  private void begin(int partition, CoordinatorLog log) {
    ActorRef<PartitionActor.Command> actor =
        getContext()
            .spawnAnonymous(
                Supervision.stopping(
                    PartitionActor.Command.class,
                    PartitionActor.create(log, loader, routes, budgets),
                    log.taskName(),
                    failures));
    getContext().watchWith(actor, new PartitionEnded(partition, actor));
    leaderships.put(partition, new Leadership(log, actor));
    recentGrowth
        .event(clock.monotonicNanos())
        .ifPresent(missed -> actor.tell(new PartitionActor.DeliverEvent(missed)));
    routes.putPartition(partition, actor);
    EarlyRequests waiting = early.remove(partition);
    if (waiting != null) {
      waiting.release(serve -> actor.tell(new PartitionActor.Route(serve)));
    }
  }

  private void end(int partition) {
    Leadership ended = leaderships.remove(partition);
    if (ended != null) {
      routes.removePartition(partition, ended.actor());
      ended.actor().tell(PartitionActor.Stop.INSTANCE);
    }
  }

  /**
   * Handles the termination of a partition actor. An actor that stopped on its own has failed, and
   * is restarted.
   */
  private Behavior<Command> onPartitionEnded(PartitionEnded ended) {
    routes.removePartition(ended.partition(), ended.actor());
    Leadership current = leaderships.get(ended.partition());
    if (current != null && current.actor().equals(ended.actor())) {
      leaderships.remove(ended.partition());
      timers.startSingleTimer(Reconcile.INSTANCE, Reconcile.INSTANCE, RECONCILE_INTERVAL);
    }
    return this;
  }

  /** Listens to a replica and notifies the actor only when the role or the leader epoch changes. */
  private static final class Watch {
    private final Replica replica;
    private final Runnable listener;
    private @Nullable ReplicaRole role;
    private int leaderEpoch;

    Watch(Replica replica, ActorRef<Command> coordinator) {
      this.replica = replica;
      listener =
          () -> {
            ReplicaView view = replica.view();
            if (view.role() != role || view.leaderEpoch() != leaderEpoch) {
              role = view.role();
              leaderEpoch = view.leaderEpoch();
              coordinator.tell(Reconcile.INSTANCE);
            }
          };
      replica.addListener(listener);
    }

    void close() {
      replica.removeListener(listener);
    }
  }
}
