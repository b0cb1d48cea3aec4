package io.milena.http.stream;

import io.milena.replication.Replica;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * Wakes the streams that wait for a local partition. The partition's actor submits only one task,
 * regardless of the number of streams, and that task notifies them.
 */
public final class ViewHub {

  private final Executor executor;
  private final ConcurrentHashMap<Replica, Channel> channels = new ConcurrentHashMap<>();

  public ViewHub(Executor executor) {
    this.executor = executor;
  }

  /** Registers a callback that runs after every new view of a replica. It must return quickly. */
  public void add(Replica replica, Runnable waker) {
    channels.compute(
        replica,
        (_, present) -> {
          Channel channel = present;
          if (channel == null) {
            channel = new Channel();
            replica.addListener(channel);
          }
          channel.wakers.add(waker);
          return channel;
        });
  }

  public void remove(Replica replica, Runnable waker) {
    channels.computeIfPresent(
        replica,
        (_, channel) -> {
          channel.wakers.remove(waker);
          if (!channel.wakers.isEmpty()) {
            return channel;
          }
          replica.removeListener(channel);
          return null;
        });
  }

  /** Returns the number of partitions that streams are waiting for. */
  int size() {
    return channels.size();
  }

  private final class Channel implements Runnable {

    private final Set<Runnable> wakers = ConcurrentHashMap.newKeySet();
    private final AtomicBoolean handedOver = new AtomicBoolean();

    /** Runs on the thread of the partition's actor. */
    @Override
    public void run() {
      if (handedOver.compareAndSet(false, true)) {
        executor.execute(this::wakeAll);
      }
    }

    private void wakeAll() {
      // Reset first, so that a view published from now on notifies again.
      handedOver.set(false);
      wakers.forEach(Runnable::run);
    }
  }
}
