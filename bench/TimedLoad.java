import java.util.Arrays;
import java.util.Locale;
import java.util.Random;
import java.util.Scanner;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;

/**
 * Sends records of 1 KiB to all partitions in turn, for a given time. One process serves many measurements, so that its JIT compiler
 * disturbs only the first ones.
 *
 * <p>Each line of input has a port, a topic, its number of partitions, the records per second or 0 for no limit, and the milliseconds of the
 * warm-up and of the measurement. The response is a line of JSON. With a rate, it has the latencies from the time when a record was due.
 */
final class TimedLoad {

  /** A connected client. */
  interface Client {
    /** Sends a record, and blocks while too many are unacknowledged. A failure ends the process. */
    void send(int partition, byte[] value, Runnable onAcknowledged) throws Exception;

    void close() throws Exception;
  }

  /** Connects to a server on the loopback interface. */
  interface Connector {
    Client connect(int port, String topic, int partitions) throws Exception;
  }

  private final byte[] value = new byte[Load.JOB_BYTES];
  private final Semaphore acknowledged = new Semaphore(0);
  private final Client client;
  private final int partitions;
  private int sent;

  private TimedLoad(Client client, int partitions) {
    this.client = client;
    this.partitions = partitions;
    new Random(1).nextBytes(value);
  }

  /** Runs measurements until the input ends. */
  static void serve(Connector connector) throws Exception {
    Scanner input = new Scanner(System.in);
    while (input.hasNext()) {
      int port = input.nextInt();
      String topic = input.next();
      int partitions = input.nextInt();
      int rate = input.nextInt();
      long warmUpMs = input.nextLong();
      long measuredMs = input.nextLong();
      TimedLoad load = new TimedLoad(connector.connect(port, topic, partitions), partitions);
      load.reachEachPartition();
      String figures = rate > 0 ? load.latency(rate, warmUpMs, measuredMs) : load.throughput(warmUpMs, measuredMs);
      load.client.close();
      System.out.println("{\"records\":" + load.sent + "," + figures + "}");
    }
  }

  private void reachEachPartition() throws Exception {
    while (sent < partitions) {
      send(acknowledged::release);
    }
    awaitAcknowledgements();
  }

  private String throughput(long warmUpMs, long measuredMs) throws Exception {
    long startNs = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(warmUpMs);
    long endNs = startNs + TimeUnit.MILLISECONDS.toNanos(measuredMs);
    AtomicInteger measured = new AtomicInteger();
    Runnable count = () -> {
      long nowNs = System.nanoTime();
      if (nowNs >= startNs && nowNs < endNs) {
        measured.incrementAndGet();
      }
      acknowledged.release();
    };
    while (System.nanoTime() < endNs) {
      send(count);
    }
    awaitAcknowledgements();
    return "\"records_per_s\":" + measured.get() * 1000L / measuredMs;
  }

  private String latency(int rate, long warmUpMs, long measuredMs) throws Exception {
    long[] ackNs = new long[(int) (rate * (warmUpMs + measuredMs) / 1000)];
    System.gc(); // the garbage of an earlier measurement must not pause this one
    long startNs = System.nanoTime();
    for (int i = 0; i < ackNs.length; i++) {
      int number = i;
      long dueNs = startNs + TimeUnit.SECONDS.toNanos(number) / rate;
      while (System.nanoTime() < dueNs) {
        LockSupport.parkNanos(dueNs - System.nanoTime());
      }
      send(() -> {
        ackNs[number] = System.nanoTime() - dueNs;
        acknowledged.release();
      });
    }
    awaitAcknowledgements();
    long[] us = Arrays.stream(ackNs).skip(rate * warmUpMs / 1000).map(TimeUnit.NANOSECONDS::toMicros).sorted().toArray();
    return String.format(Locale.ROOT, "\"ack_p50_us\":%d,\"ack_p99_us\":%d,\"ack_p999_us\":%d",
        us[us.length / 2], us[(int) (us.length * 0.99)], us[(int) (us.length * 0.999)]);
  }

  private void send(Runnable onAcknowledged) throws Exception {
    client.send(sent++ % partitions, value, onAcknowledged);
  }

  private void awaitAcknowledgements() throws InterruptedException {
    if (!acknowledged.tryAcquire(sent, Load.TIMEOUT_S, TimeUnit.SECONDS)) {
      throw new IllegalStateException("timed out waiting for acknowledgements");
    }
    acknowledged.release(sent);
  }
}
