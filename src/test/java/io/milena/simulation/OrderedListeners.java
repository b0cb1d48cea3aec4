package io.milena.simulation;

import io.milena.replication.Replica;
import io.milena.replication.ReplicaDirectory;
import java.lang.reflect.Proxy;
import java.util.Collection;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;

/**
 * Presents replicas that call their listeners in the order of registration. A real replica uses the
 * order of their identity hash codes, which a seed does not determine.
 */
final class OrderedListeners implements ReplicaDirectory {

  private final ReplicaDirectory replicas;
  private final Map<Replica, Replica> proxies = new IdentityHashMap<>();

  OrderedListeners(ReplicaDirectory replicas) {
    this.replicas = replicas;
  }

  @Override
  public @Nullable Replica find(TopicPartition partition) {
    Replica replica = replicas.find(partition);
    return replica == null ? null : proxies.computeIfAbsent(replica, OrderedListeners::proxy);
  }

  @Override
  public Collection<? extends Replica> all() {
    return replicas.all().stream().map(replica -> find(replica.partition())).toList();
  }

  private static Replica proxy(Replica replica) {
    List<Runnable> listeners = new CopyOnWriteArrayList<>();
    replica.addListener(() -> listeners.forEach(Runnable::run));
    return (Replica)
        Proxy.newProxyInstance(
            Replica.class.getClassLoader(),
            new Class<?>[] {Replica.class},
            (_, method, arguments) ->
                switch (method.getName()) {
                  case "addListener" -> listeners.add((Runnable) arguments[0]);
                  case "removeListener" -> listeners.remove(arguments[0]);
                  default -> method.invoke(replica, arguments);
                });
  }
}
