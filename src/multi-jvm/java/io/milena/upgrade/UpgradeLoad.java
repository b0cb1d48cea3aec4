package io.milena.upgrade;

import static org.assertj.core.api.Assertions.assertThat;

import io.milena.LoadProcess;
import io.milena.faults.PreviousRelease;
import io.milena.testing.process.FreePorts;
import io.milena.testing.process.NodeProcess;
import io.milena.testing.process.Watchdog;
import io.milena.tier.S3Server;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * Runs a {@link MixedLoad} in the network of a cluster, together with an S3 server and the links'
 * peer, which is a single node that stays on the previous release.
 */
public final class UpgradeLoad implements AutoCloseable {

  /** The settings with which tiered records leave the disk within seconds. */
  public static final List<String> NODE_SETTINGS =
      List.of("milena.tier.interval=5s", "log.retention.check.interval.ms=2000");

  /**
   * The environment of the nodes. They keep their default JVM flags: without the optimizing
   * compiler, TLS is 50 times slower, and one fetch holds up all connections of its event loop.
   */
  public static final List<String> NODE_VARIABLES =
      List.of(
          "MILENA_TIER_SECRET=7c1fe08a5b3d9246e1a0c8f35d7b6e92a4f0813c",
          "AWS_REGION=us-east-1",
          "AWS_ACCESS_KEY_ID=" + S3Server.ACCESS_KEY,
          "AWS_SECRET_ACCESS_KEY=" + S3Server.SECRET_KEY);

  /** No partition may be without writes for this long during an upgrade or a rollback. */
  private static final Duration GAP_MAX = Duration.ofSeconds(2);

  private final LoadProcess process;
  private final String storeEndpoint;
  private final Map<String, Duration> gaps = new LinkedHashMap<>();

  /**
   * Starts the S3 server and the peer.
   *
   * @param entry the command prefix that enters the network
   * @param ip an address in that network which the nodes can reach
   */
  public UpgradeLoad(List<String> entry, String ip, Path log) throws IOException {
    process = new LoadProcess(entry, Main.class, log);
    storeEndpoint = process.request("prepare", ip, log + ".peer");
  }

  /** Handles the requests within the process. */
  static final class Main implements LoadProcess.Handler {
    private NodeProcess peer;
    private MixedLoad load;

    public static void main(String[] arguments) throws Exception {
      LoadProcess.serve(new Main());
    }

    @Override
    public String handle(String[] request) throws Exception {
      switch (request[0]) {
        case "prepare" -> {
          startPeer(request[1], Path.of(request[2]));
          return new S3Server(S3Server.Kind.MINIO, request[1]).endpoint();
        }
        case "start" -> {
          Path milena = Path.of(request[3], "bin/milena");
          load = new MixedLoad(request[1], Path.of(request[2]), peer.bootstrap(), milena);
        }
        case "progress" -> {
          return load.verifyProgress().toString();
        }
        case "finish" -> load.finish();
        default -> throw new IllegalArgumentException(request[0]);
      }
      return "";
    }

    private void startPeer(String ip, Path log) throws Exception {
      var location = new NodeProcess.Location(ip, FreePorts.next(), List.of());
      Path data = Watchdog.createDirectory("peer-");
      peer = new NodeProcess(PreviousRelease.build(), data, location, log, List.of());
      peer.start();
    }
  }

  /** Returns the URL of the S3 server, whose bucket and keys are those of {@link S3Server}. */
  public String storeEndpoint() {
    return storeEndpoint;
  }

  /**
   * Starts the clients on a cluster of the previous release, and waits until all of them work.
   *
   * @param credentials the administrator's client.properties
   * @param release the unpacked archive of that release
   */
  public void start(String bootstrap, Path credentials, Path release) throws IOException {
    process.request("start", bootstrap, credentials, release);
    process.request("progress");
  }

  /**
   * Asserts that all features still work, and that no acknowledged record is lost.
   *
   * @param step what has happened since the last call
   */
  public void verifyAfter(String step) throws IOException {
    gaps.put(step, Duration.parse(process.request("progress")));
  }

  /**
   * Stops the clients, verifies the transactions and the last records, and asserts that no step has
   * left a partition without writes for 2 s.
   */
  public void finish() throws IOException {
    process.request("finish");
    System.out.println("The longest times without writes: " + gaps);
    assertThat(gaps).allSatisfy((step, gap) -> assertThat(gap).as(step).isLessThan(GAP_MAX));
  }

  @Override
  public void close() {
    process.close();
  }
}
