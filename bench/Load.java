import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.BitSet;
import java.util.Locale;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;

/** The parts that the loads have in common. groups.py and sql.py control them through standard input and output. */
final class Load {

  static final int JOB_BYTES = 1024;

  /** A load fails if one of its steps takes longer than this. */
  static final long TIMEOUT_S = 600;

  private static final BufferedReader INPUT = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));

  private Load() {}

  /** The body of a thread. */
  interface Task {
    void run() throws Exception;
  }

  /** Runs a task in a new thread. A failure ends the process. */
  static Thread start(Task task) {
    return Thread.ofPlatform().start(() -> {
      try {
        task.run();
      } catch (Throwable failure) {
        exitOn(failure);
      }
    });
  }

  /** Ends the process with code 1 unless the failure is null. */
  static void exitOn(Throwable failure) {
    if (failure != null) {
      failure.printStackTrace();
      Runtime.getRuntime().halt(1);
    }
  }

  static void await(CountDownLatch latch, String description) throws InterruptedException {
    if (!latch.await(TIMEOUT_S, TimeUnit.SECONDS)) {
      throw new IllegalStateException("timed out waiting for " + description);
    }
  }

  /** Prints a line of JSON, and waits until the script has taken its measurement and responds with a line. */
  static void report(String format, Object... values) throws IOException {
    System.out.println(String.format(Locale.ROOT, format, values));
    INPUT.readLine();
  }

  /** Returns the value of a job, which starts with its number. */
  static byte[] job(int number) {
    return ByteBuffer.allocate(JOB_BYTES).putInt(number).array();
  }

  /** Counts the jobs that all consumers have received, and fails if one is delivered twice. This class is thread-safe. */
  static final class Tally {

    private final BitSet received = new BitSet();
    private final CountDownLatch missing;

    Tally(int expected) {
      missing = new CountDownLatch(expected);
    }

    synchronized void add(byte[] job) {
      int number = ByteBuffer.wrap(job).getInt();
      if (received.get(number)) {
        exitOn(new IllegalStateException("job " + number + " was delivered twice"));
      }
      received.set(number);
      missing.countDown();
    }

    boolean isComplete() {
      return missing.getCount() == 0;
    }

    void awaitCompletion() throws InterruptedException {
      await(missing, "the remaining jobs");
    }

    synchronized int count() {
      return received.cardinality();
    }
  }
}
