package io.milena.conformance;

import io.milena.testing.process.FreePorts;
import java.io.File;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.common.utils.Utils;

/** A Milena cluster in this JVM, whose nodes are started with the settings of Kafka's brokers. */
public final class Nodes {

  private static final ClassLoader NODE_LOADER = nodeLoader();

  private final String clusterId;
  private final Path directory;
  private final Map<Integer, NodeHandle> running = new ConcurrentHashMap<>();
  private final Map<String, Integer> ports = new ConcurrentHashMap<>();
  private final Map<Integer, Map<String, String>> controllerSettings = new ConcurrentHashMap<>();

  /** The IDs of the brokers, in the order of their starts. */
  private final List<Integer> brokers = new CopyOnWriteArrayList<>();

  /** The settings with which the next broker finds the cluster. */
  private Map<String, String> discovery = Map.of();

  public Nodes(String clusterId) throws IOException {
    this.clusterId = clusterId;
    directory = Files.createTempDirectory("milena");
  }

  public String clusterId() {
    return clusterId;
  }

  public Path directory() {
    return directory;
  }

  /**
   * Starts the dedicated controllers before the first broker, so that any brokers can be stopped.
   *
   * @param listeners the names of their listeners, beginning with {@code CONTROLLER}
   */
  public NodeHandle startControllers(
      List<Integer> ids, List<String> listeners, Map<String, String> given) throws Exception {
    String voters =
        ids.stream()
            .map(id -> id + "@" + address(id, "CONTROLLER"))
            .collect(Collectors.joining(","));
    discovery =
        Map.of(
            "process.roles",
            "broker",
            "controller.listener.names",
            "CONTROLLER",
            "controller.quorum.voters",
            voters);
    List<Callable<NodeHandle>> starts = new ArrayList<>();
    for (int id : ids) {
      Map<String, String> settings = new HashMap<>(given);
      settings
          .keySet()
          .removeIf(name ->
              name.matches("broker.rack|advertised.*|cordoned.*|.*inter.broker.*|remote.log.*"));
      settings.putAll(discovery);
      settings.put("process.roles", "controller");
      settings.put("controller.listener.names", String.join(",", listeners));
      settings.put("listeners", addresses(id, listeners));
      settings.put("milena.metadata.voters", Integer.toString(Math.max(3, ids.size())));
      controllerSettings.put(id, settings);
      starts.add(() -> startController(id));
    }
    try (var threads = Executors.newCachedThreadPool()) { // They wait for each other.
      for (Future<NodeHandle> started : threads.invokeAll(starts)) {
        started.get().awaitVoters(ids.size());
      }
    }
    return running.get(ids.getFirst());
  }

  /** Starts or restarts one of the controllers that {@link #startControllers} has configured. */
  public NodeHandle startController(int id) throws Exception {
    return start(id, controllerSettings.get(id));
  }

  private String addresses(int id, List<String> listeners) {
    return listeners.stream()
        .map(name -> name + "://" + address(id, name))
        .collect(Collectors.joining(","));
  }

  /**
   * Starts or restarts a broker.
   *
   * @param listeners the names of its listeners, beginning with the inter-broker listener
   */
  public NodeHandle startBroker(int id, List<String> listeners, Map<String, String> given)
      throws Exception {
    Map<String, String> settings = new HashMap<>(given);
    String own = address(id, listeners.getFirst());
    if (discovery.isEmpty()) {
      discovery = Map.of("milena.cluster.join", own);
    }
    settings.putAll(discovery);
    settings.remove("milena.cluster.join", own);
    brokers.add(id);
    if (brokers.getFirst() != id) {
      // Kafka's tests expect these defaults in a cluster of any size.
      settings.putIfAbsent("default.replication.factor", "1");
      settings.putIfAbsent("min.insync.replicas", "1");
    }
    settings.put("listeners", addresses(id, listeners));
    if (Boolean.parseBoolean(settings.get("remote.log.storage.system.enable"))) {
      settings.put("milena.tier", "file:" + Files.createDirectories(directory.resolve("tier")));
    }
    return start(id, settings);
  }

  private NodeHandle start(int id, Map<String, String> settings) throws Exception {
    settings.put("node.id", Integer.toString(id));
    settings.put("milena.cluster.id", clusterId);
    Class<?> type = NODE_LOADER.loadClass("io.milena.node.ConformanceNode");
    NodeHandle node = (NodeHandle) type.getConstructor().newInstance();
    node.start(directory.resolve("node" + id), settings);
    running.put(id, node);
    return node;
  }

  public String address(int id, String listener) {
    return "localhost:" + port(id, listener);
  }

  /** Returns the port of a listener, which stays the same when the node restarts. */
  public int port(int id, String listener) {
    return ports.computeIfAbsent(id + listener.toUpperCase(Locale.ROOT), _ -> freePort());
  }

  private static int freePort() {
    try {
      return FreePorts.next();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  public Optional<NodeHandle> find(int id) {
    return Optional.ofNullable(running.get(id));
  }

  /** Returns the running node with the newest metadata. */
  public NodeHandle newest() {
    return Collections.max(running.values(), Comparator.comparingLong(NodeHandle::appliedIndex));
  }

  public void awaitSameMetadata() {
    long index = newest().appliedIndex();
    running.values().forEach(node -> node.awaitIndex(index));
  }

  public boolean awaitClosedConnections() {
    return running.values().stream().allMatch(NodeHandle::awaitClosedConnections);
  }

  public void stop(int id) {
    Optional.ofNullable(running.remove(id)).ifPresent(NodeHandle::stop);
  }

  /** Stops all nodes at once, and deletes their files. */
  public void destroy() throws IOException {
    try (var threads = Executors.newCachedThreadPool()) {
      running.values().forEach(node -> threads.execute(node::discard));
    }
    ports.values().forEach(FreePorts::release);
    Utils.delete(directory.toFile());
  }

  /** The tests of an older Kafka need another kafka-clients than a node, and so another loader. */
  private static ClassLoader nodeLoader() {
    ClassLoader tests = Nodes.class.getClassLoader();
    String path = System.getProperty("milena.nodes.classpath");
    if (path == null) {
      return tests;
    }
    URL[] urls = Stream.of(path.split(File.pathSeparator)).map(Nodes::url).toArray(URL[]::new);
    return new URLClassLoader(urls, ClassLoader.getPlatformClassLoader()) {
      @Override
      protected Class<?> findClass(String name) throws ClassNotFoundException {
        boolean isShared = name.startsWith(NodeHandle.class.getName());
        return isShared ? tests.loadClass(name) : super.findClass(name);
      }
    };
  }

  private static URL url(String path) {
    try {
      return Path.of(path).toUri().toURL();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
