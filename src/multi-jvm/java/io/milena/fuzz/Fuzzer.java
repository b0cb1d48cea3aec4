package io.milena.fuzz;

import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static java.util.concurrent.TimeUnit.SECONDS;
import static org.assertj.core.api.Assertions.assertThat;

import io.milena.ClientAccess;
import io.milena.InvariantViolation;
import io.milena.fuzz.CostMeter.Cost;
import io.milena.fuzz.FuzzRequest.Response;
import io.milena.testing.process.NodeProcess;
import java.io.IOException;
import java.io.InputStream;
import java.lang.reflect.UndeclaredThrowableException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.LocalTime;
import java.util.ArrayList;
import java.util.Collections;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeoutException;
import java.util.regex.Pattern;
import org.apache.kafka.common.message.ApiVersionsRequestData;
import org.apache.kafka.common.message.ApiVersionsResponseData;
import org.apache.kafka.common.message.ApiVersionsResponseData.ApiVersion;
import org.apache.kafka.common.protocol.ApiKeys;

/**
 * Sends generated requests to a cluster, and collects those that cost more than their size
 * suggests, that log an error, or that stop a node or the {@link Bystander}.
 *
 * <p>{@code -Dmilena.fuzz.apis=REGEX} selects the APIs and endpoints by name.
 */
final class Fuzzer implements AutoCloseable {

  /**
   * A limit for one request: a fixed amount, and an amount for each byte of the request and of the
   * stored records that it reads.
   */
  private record Budget(String resource, long fixed, long perByte) {

    List<String> check(long spent, FuzzRequest request, long storedBytes) {
      int factor = perByte > 0 && request.api().startsWith("POST /query") ? QUERY_FACTOR : 1;
      return spent <= fixed * factor + perByte * (request.sizeBytes() + storedBytes)
          ? List.of()
          : List.of("%s: %,d for %,d bytes".formatted(resource, spent, request.sizeBytes()));
    }
  }

  // An entry of four bytes becomes objects of several hundred bytes, most of them short-lived. The
  // fixed amounts cover a new TLS connection, the node's background work and the tenant's data.
  private static final Budget HEAP = new Budget("allocated bytes", 16 << 20, 400);
  private static final Budget CPU = new Budget("CPU nanoseconds", 200_000_000, 3_000);
  private static final Budget RESPONSE = new Budget("response bytes", 1 << 20, 40);
  private static final Budget LOG = new Budget("logged bytes", 16 << 10, 0);

  /**
   * The cost of a request that exceeds a budget is measured again, because the first measurement
   * includes class loading, and work such as creating a topic that is done only once. On a busy
   * machine, the code also runs in the interpreter for several attempts.
   */
  private static final int ATTEMPTS = 6;

  /** How long a valid request may wait, because later requests need the state that it creates. */
  private static final int PLAIN_WAIT_MS = 10_000;

  /**
   * How long any other request may wait. It is abandoned afterwards, so a shorter time would let
   * the speed of the machine decide how much of it is executed.
   */
  private static final int WAIT_MS = 1_000;

  /** A SQL query is planned, compiled and run as a Flink job, so its fixed cost is higher. */
  private static final int QUERY_FACTOR = 25;

  private static final int IDLE_POLLS_MAX = 50;

  private static final int SIGTERM_EXIT_CODE = 143;
  private static final int ROUNDS_PER_PLAIN_ROUND = 8;
  private static final int POLL_MS = 100;
  private static final int STALL_SECONDS = 30;
  private static final int REQUESTS_PER_BYSTANDER_TURN = 50;
  private static final Pattern ERROR = Pattern.compile("(?m)^.*( ERROR |\\R\\s+at ).*$");
  private static final Pattern APIS = Pattern.compile(System.getProperty("milena.fuzz.apis", ".*"));

  /** The endpoints that can read the whole topic again in each attempt. */
  private static final Pattern READS_TOPIC =
      Pattern.compile("GET /(log/.*|records|stream)|POST /records:search");

  private final FuzzCluster cluster;
  private final List<Path> logs;
  private final List<Long> servicePids;
  private final Random random;
  private final HttpClient http;
  private final Bystander bystander;
  private final Map<Path, Long> logPositions = new HashMap<>();
  private final List<CostMeter> meters = new ArrayList<>();
  private final List<KafkaConnection> probes = new ArrayList<>();

  /** The first request with each kind of problem, by API. */
  private final Map<String, String> findings = new TreeMap<>();

  /** The APIs of which a request had a response without an error. */
  private final Set<String> succeeded = new HashSet<>();

  /** The error of the last valid request of each API. */
  private final Map<String, String> errors = new TreeMap<>();

  /** Whether a node has crashed or stalled, which blocks a release. The other findings do not. */
  private boolean hasStoppedANode;

  private String lastError = "";
  private int requestCount;
  private final List<String> sinceBystanderTurn = new ArrayList<>();

  /**
   * @param logs the log files of the nodes and the services
   * @param servicePids the JVMs other than the nodes whose work counts as well
   */
  Fuzzer(FuzzCluster cluster, List<Path> logs, List<Long> servicePids, long seed) throws Exception {
    this.cluster = cluster;
    this.logs = logs;
    this.servicePids = servicePids;
    this.random = new Random(seed);
    this.http = cluster.administrator().httpClient();
    this.bystander = new Bystander(cluster.administrator());
    bystander.work();
    attach();
  }

  private void attach() throws Exception {
    meters.forEach(CostMeter::close);
    meters.clear();
    for (NodeProcess node : cluster.nodes()) {
      meters.add(new CostMeter(node.pid()));
      probes.add(new KafkaConnection(http.sslContext(), FuzzCluster.kafkaPort(node), null));
    }
    for (long pid : servicePids) {
      meters.add(new CostMeter(pid));
    }
    takeLog();
  }

  /**
   * Sends requests of every advertised Kafka API, in all versions if there are enough rounds.
   *
   * @param user the user, or null for a client that does not authenticate
   */
  void fuzzKafka(String user, int rounds) throws Exception {
    KafkaRequests requests =
        new KafkaRequests(new Random(random.nextLong()), cluster.tenantTopicId());
    List<KafkaConnection> connections = new ArrayList<>();
    for (NodeProcess node : cluster.nodes()) {
      connections.add(new KafkaConnection(http.sslContext(), FuzzCluster.kafkaPort(node), user));
    }
    List<ApiVersion> advertised = new ArrayList<>(apiVersions(probes.getFirst()).apiKeys());
    // A member must synchronize before it leaves its group.
    List<Short> keys = advertised.stream().map(ApiVersion::apiKey).toList();
    Collections.swap(
        advertised, keys.indexOf(ApiKeys.LEAVE_GROUP.id), keys.indexOf(ApiKeys.SYNC_GROUP.id));
    Map<ApiKeys, KafkaConnection> responsible = new EnumMap<>(ApiKeys.class);
    int firstVersion = random.nextInt(1000);
    for (int round = 0; round < rounds; round++) {
      for (ApiVersion range : advertised) {
        ApiKeys api = ApiKeys.forId(range.apiKey());
        int min = Math.max(range.minVersion(), api.oldestVersion());
        short version = (short) (min + (firstVersion + round) % (range.maxVersion() - min + 1));
        if (APIS.matcher(api.name).matches()) {
          if (isPlain(user, round)) {
            responsible.put(api, runPlain(requests, api, version, connections));
          } else {
            KafkaConnection any = Mutations.pick(connections, random);
            KafkaConnection target = round % 3 == 0 ? any : responsible.getOrDefault(api, any);
            run(user, requests.next(api, version, target, user != null, false), false);
          }
        }
      }
    }
    for (KafkaConnection connection : connections) {
      connection.close();
    }
  }

  /**
   * Sends names with equal hash codes in every text field of every list. It uses the oldest version
   * of each API as well as the latest, which may have IDs instead of names.
   */
  void sendCollidingNames(String user) throws Exception {
    KafkaRequests requests = new KafkaRequests(random, cluster.tenantTopicId());
    int port = FuzzCluster.kafkaPort(cluster.nodes().getFirst());
    try (KafkaConnection connection = new KafkaConnection(http.sslContext(), port, user)) {
      for (ApiVersion range : apiVersions(probes.getFirst()).apiKeys()) {
        ApiKeys api = ApiKeys.forId(range.apiKey());
        short oldest = (short) Math.max(range.minVersion(), api.oldestVersion());
        if (APIS.matcher(api.name).matches()) {
          for (short version : new TreeSet<>(List.of(oldest, range.maxVersion()))) {
            for (FuzzRequest request : requests.withCollidingNames(api, version, connection)) {
              run(user, request, false);
            }
          }
        }
      }
    }
  }

  /** Retries a valid request as a client does, and returns the connection that has handled it. */
  private KafkaConnection runPlain(
      KafkaRequests requests, ApiKeys api, short version, List<KafkaConnection> connections)
      throws Exception {
    int node = random.nextInt(connections.size());
    for (int attempt = 0; attempt < connections.size() + 2; attempt++) {
      run(
          FuzzCluster.TENANT_PREFIX,
          requests.next(api, version, connections.get(node), true, true),
          true);
      if (lastError.matches("NOT_COORDINATOR|NOT_LEADER_OR_FOLLOWER")) {
        node = (node + 1) % connections.size();
      } else if (!lastError.contains("MEMBER_ID")) {
        break;
      }
    }
    return connections.get(node);
  }

  /** Sends requests to every endpoint of the OpenAPI document. See {@link #fuzzKafka}. */
  void fuzzHttp(String user, int rounds) throws Exception {
    HttpRequests requests = new HttpRequests(new Random(random.nextLong()), cluster.clusterId());
    ClientAccess access = cluster.administrator().as(user, FuzzCluster.PASSWORD);
    for (int round = 0; round < rounds; round++) {
      // A REST consumer exists only on the node that has created it.
      String address = Mutations.pick(cluster.nodes(), random).http();
      for (HttpRequests.Operation operation : requests.operations()) {
        if (APIS.matcher(operation.method() + " " + operation.path()).matches()) {
          run(
              user,
              requests.next(
                  operation,
                  http,
                  target ->
                      user == null
                          ? HttpRequest.newBuilder(URI.create("https://" + address + target))
                          : access.request(address + target),
                  isPlain(user, round) && !operation.method().equals("DELETE")),
              isPlain(user, round));
        }
      }
    }
  }

  private static boolean isPlain(String user, int round) {
    return FuzzCluster.TENANT_PREFIX.equals(user) && round % ROUNDS_PER_PLAIN_ROUND == 0;
  }

  private void run(String user, FuzzRequest request, boolean isPlain) throws Exception {
    String description = "%s %s as %s".formatted(request.api(), request.details(), user);
    List<String> problems = new ArrayList<>();
    try {
      List<String> excesses = measure(request, isPlain, problems);
      for (int attempt = 1; attempt < ATTEMPTS && !excesses.isEmpty(); attempt++) {
        System.out.println("Measuring again: " + request.api() + " " + excesses);
        awaitIdle();
        excesses = measure(request, isPlain, problems);
      }
      problems.addAll(excesses);
    } catch (TimeoutException | ExecutionException | UndeclaredThrowableException failure) {
      problems.add("stops a node: " + failure + "; " + takeLog().lines().limit(3).toList());
      killAndRestart();
    }
    requestCount++;
    problems.forEach(problem -> report(request.api(), problem, description));
    sinceBystanderTurn.add(description);
    if (sinceBystanderTurn.size() == REQUESTS_PER_BYSTANDER_TURN) {
      checkBystander();
    }
  }

  /** Sends a request. Adds its problems to a list, and returns the budgets that it has exceeded. */
  private List<String> measure(FuzzRequest request, boolean isPlain, List<String> problems)
      throws Exception {
    FutureTask<Response> call = new FutureTask<>(request.send());
    Thread caller = Thread.startVirtualThread(call);
    Response response = Response.NONE;
    Cost cost = Cost.ZERO;
    try {
      // A GET request may be an endless stream.
      long waitMs = isPlain && !request.api().startsWith("GET ") ? PLAIN_WAIT_MS : WAIT_MS;
      long deadline = System.nanoTime() + SECONDS.toNanos(STALL_SECONDS);
      for (boolean isBusy = true; isBusy; waitMs = POLL_MS) {
        try {
          response = call.get(waitMs, MILLISECONDS);
          cost = cost.plus(takeCost());
          isBusy = false;
        } catch (TimeoutException noResponse) {
          // A request may wait, as a Fetch does, as long as the nodes do not work on it.
          awaitProbes();
          Cost recent = takeCost();
          cost = cost.plus(recent);
          isBusy = isBusy(recent);
          if (System.nanoTime() - deadline > 0) {
            throw noResponse;
          }
        }
      }
    } finally {
      caller.interrupt();
      caller.join();
    }
    String log = takeLog();
    problems.addAll(response.problems());
    lastError = response.error();
    if (response.error().isEmpty()) {
      succeeded.add(request.api());
    } else if (isPlain || !errors.containsKey(request.api())) {
      errors.put(request.api(), response.error());
    }
    ERROR.matcher(log).results().limit(1).forEach(line -> problems.add("logs: " + line.group()));
    long storedBytes =
        READS_TOPIC.matcher(request.api()).matches() ? cluster.tenantTopicBytes() : 0;
    List<String> excesses =
        new ArrayList<>(HEAP.check(cost.allocatedBytes(), request, storedBytes));
    excesses.addAll(CPU.check(cost.cpuNanos(), request, storedBytes));
    excesses.addAll(RESPONSE.check(response.sizeBytes(), request, storedBytes));
    excesses.addAll(LOG.check(log.length(), request, storedBytes));
    String threads = "; the busiest threads are " + cost.busiestThreads();
    excesses.replaceAll(excess -> excess + threads);
    return excesses;
  }

  private boolean isBusy(Cost ofOnePoll) {
    return ofOnePoll.cpuNanos() > MILLISECONDS.toNanos(POLL_MS) / 5 * meters.size();
  }

  /** Lets the work of earlier requests end, so that it is not attributed to the next one. */
  private void awaitIdle() throws InterruptedException {
    int polls = 0;
    do {
      MILLISECONDS.sleep(POLL_MS);
    } while (isBusy(takeCost()) && ++polls < IDLE_POLLS_MAX);
  }

  private void awaitProbes() throws ExecutionException, InterruptedException, TimeoutException {
    for (KafkaConnection probe : probes) {
      FutureTask<?> call = new FutureTask<>(() -> apiVersions(probe));
      Thread caller = Thread.startVirtualThread(call);
      try {
        call.get(STALL_SECONDS, SECONDS);
      } finally {
        caller.interrupt();
        caller.join();
      }
    }
  }

  private static ApiVersionsResponseData apiVersions(KafkaConnection connection)
      throws IOException {
    try {
      return connection.call(0, new ApiVersionsRequestData(), new ApiVersionsResponseData());
    } catch (IOException closedWithoutAuthentication) {
      return connection.call(0, new ApiVersionsRequestData(), new ApiVersionsResponseData());
    }
  }

  private Cost takeCost() {
    return meters.stream().map(CostMeter::take).reduce(Cost.ZERO, Cost::plus);
  }

  /** Returns what has been logged since the last call. */
  private String takeLog() throws IOException {
    return takeLog(logs);
  }

  private String takeLog(List<Path> files) throws IOException {
    StringBuilder text = new StringBuilder();
    for (Path log : files) {
      long position = Math.min(logPositions.getOrDefault(log, 0L), Files.size(log));
      try (InputStream in = Files.newInputStream(log)) {
        in.skipNBytes(position);
        byte[] bytes = in.readAllBytes();
        logPositions.put(log, position + bytes.length);
        text.append(new String(bytes, StandardCharsets.UTF_8));
      }
    }
    return text.toString();
  }

  private void checkBystander() throws Exception {
    try {
      bystander.work();
      takeCost();
    } catch (Exception | AssertionError failure) {
      report("The bystander", "fails: " + failure, String.join("\n    ", sinceBystanderTurn));
      killAndRestart();
    }
    sinceBystanderTurn.clear();
    if (requestCount % (10 * REQUESTS_PER_BYSTANDER_TURN) == 0) {
      System.out.printf("%tT The fuzzer has sent %d requests%n", LocalTime.now(), requestCount);
    }
  }

  private void killAndRestart() throws Exception {
    hasStoppedANode = true;
    cluster.nodes().forEach(NodeProcess::kill);
    NodeProcess.startAll(cluster.nodes());
    closeProbes();
    attach();
  }

  private void report(String api, String problem, String request) {
    String finding = "%.400s%n    %s".formatted(problem, request);
    if (findings.putIfAbsent(api + " " + problem.split(":")[0], api + " " + finding) == null) {
      System.out.println("Finding: " + api + " " + finding);
    }
  }

  /**
   * Restarts the cluster, which must load all that was stored, and fails if there are findings.
   *
   * @param context names the seed and the logs in the message of a failure
   * @param required the APIs of which a request must have succeeded, if any was sent
   */
  void finish(String context, String... required) throws Exception {
    checkBystander();
    errors.keySet().removeAll(succeeded);
    errors.forEach((api, error) -> System.out.printf("No success: %s: %s%n", api, error));
    for (String api : required) {
      if (errors.containsKey(api)) {
        report(api, "never succeeds: " + errors.get(api), "");
      }
    }
    // A tenant may use about two thirds of the APIs.
    if (errors.size() > succeeded.size() * 2) {
      report("The fuzzer", "fails: most requests are rejected by the first checks", "");
    }
    List<Integer> exitCodes = cluster.restart();
    if (exitCodes.stream().anyMatch(code -> code != SIGTERM_EXIT_CODE)) {
      report("The shutdown", "fails: exit codes " + exitCodes, "");
      hasStoppedANode = true;
    }
    bystander.work();
    // The services keep running, and rightly log their timeouts while all nodes are down.
    ERROR
        .matcher(takeLog(cluster.logs()))
        .results()
        .forEach(e -> report("The restart", "logs: " + e.group(), ""));
    if (hasStoppedANode) {
      InvariantViolation.assertNone(context, List.copyOf(findings.values()));
    }
    assertThat(findings.values()).as(context).isEmpty();
  }

  private void closeProbes() throws IOException {
    for (KafkaConnection probe : probes) {
      probe.close();
    }
    probes.clear();
  }

  @Override
  public void close() throws IOException {
    bystander.close();
    meters.forEach(CostMeter::close);
    closeProbes();
    http.shutdownNow();
  }
}
