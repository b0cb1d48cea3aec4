package io.milena.cli;

import io.milena.storage.DirectoryOwnership;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.NetworkInterface;
import java.net.SocketException;
import java.nio.charset.StandardCharsets;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.attribute.UserPrincipal;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * A view of a node's data directory from another process. It determines whether a node is running
 * on the directory and reads the node's status files:
 *
 * <ul>
 *   <li>{@code milena.pid}: the process ID, written by {@code milena start};
 *   <li>{@code milena.ready}: {@code key=value} lines ({@code pid}, {@code kafka}, {@code http},
 *       ...), written by the node once it is ready; {@code error} replaces {@code http} if the HTTP
 *       server fails;
 *   <li>{@code milena.starting}: the current startup step, if startup is slow.
 * </ul>
 *
 * <p>A killed node may leave these files behind, and its process ID may have been reused. A process
 * is therefore accepted only if its command line is that of a node on this directory.
 */
public final class DataDirectory {

  /** The prefix of the entries in {@code milena.ready} that only the banner uses. */
  public static final String BANNER_PREFIX = "banner.";

  private static final String NODE_MAIN = "io.milena.node.Main";

  private final Path directory;

  public DataDirectory(Path directory) {
    this.directory = directory.toAbsolutePath().normalize();
  }

  /** Returns the absolute path. */
  public Path path() {
    return directory;
  }

  /**
   * Returns the node directories that {@code start --nodes} created in this directory, in numeric
   * order, or just this directory if it belongs to a single node.
   */
  public List<DataDirectory> nodes() {
    if (Files.isDirectory(directory.resolve("metadata"))) {
      return List.of(this);
    }
    List<DataDirectory> found = new ArrayList<>();
    for (int number = 1; Files.isDirectory(directory.resolve("node-" + number)); number++) {
      found.add(new DataDirectory(directory.resolve("node-" + number)));
    }
    return found.isEmpty() ? List.of(this) : found;
  }

  /** Returns the size of the local cluster that this directory belongs to, or else 1. */
  public int nodesOnMachine() {
    Path parent = directory.getParent();
    List<DataDirectory> nodes = parent == null ? List.of() : new DataDirectory(parent).nodes();
    for (DataDirectory node : nodes) {
      if (node.directory.equals(directory)) {
        return nodes.size();
      }
    }
    return 1;
  }

  /** Returns the log file that the node uses in daemon mode. */
  public Path log() {
    return directory.resolve("logs").resolve("milena.log");
  }

  /**
   * Returns the file that receives what the JVM itself prints in daemon mode, such as an invalid
   * flag, an exhausted heap or a crash.
   */
  public Path jvmOutput() {
    return log().resolveSibling("milena.out");
  }

  /** Returns the JVM's current log of garbage collections. Older files add a dot and a digit. */
  public Path gcLog() {
    return log().resolveSibling("gc.log");
  }

  /** Returns the process of the node that is running on this directory, if any. */
  public Optional<ProcessHandle> runningNode() {
    return read("milena.pid")
        .map(String::strip)
        .filter(text -> text.matches("\\d{1,18}"))
        .flatMap(pid -> ProcessHandle.of(Long.parseLong(pid)))
        .filter(this::isNodeHere);
  }

  /**
   * Returns the entries of the node's {@code milena.ready} file, or an empty map while it is
   * starting.
   */
  Map<String, String> readiness(ProcessHandle node) {
    Map<String, String> entries = new LinkedHashMap<>(readyEntries(node));
    entries.keySet().removeIf(key -> key.startsWith(BANNER_PREFIX));
    return entries;
  }

  /** Returns all entries of the {@code milena.ready} file, including those for the banner. */
  public Map<String, String> readyEntries(ProcessHandle node) {
    return readStatusFile("milena.ready", node);
  }

  /**
   * Returns whether the entries of a {@code milena.ready} file are those of a controller-only node.
   */
  public static boolean isControllerOnly(Map<String, String> readyEntries) {
    return "controller".equals(readyEntries.get("role"));
  }

  /** Returns whether the node cannot finish its startup until other nodes are running. */
  public boolean isWaitingForPeers(ProcessHandle node) {
    return "others".equals(readStatusFile("milena.starting", node).get("awaits"));
  }

  /** Records the process ID of a node that is being started. */
  public void writePid(long pid) throws IOException {
    Files.write(directory.resolve("milena.pid"), List.of(Long.toString(pid)));
  }

  /** Returns the node's current startup step, if it has reported one. */
  public Optional<String> startupStep(ProcessHandle node) {
    return Optional.ofNullable(readStatusFile("milena.starting", node).get("doing"));
  }

  private Map<String, String> readStatusFile(String name, ProcessHandle node) {
    Map<String, String> entries = parse(read(name).orElse(""));
    return Long.toString(node.pid()).equals(entries.get("pid")) ? entries : Map.of();
  }

  /**
   * Deletes the status files of a stopped node so that they cannot refer to an unrelated process.
   */
  public void deleteStatusFiles() {
    try {
      Files.deleteIfExists(directory.resolve("milena.pid"));
      Files.deleteIfExists(directory.resolve("milena.ready"));
      Files.deleteIfExists(directory.resolve("milena.starting"));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /**
   * Returns whether {@code process} is a live node on this directory. A zombie process is not live.
   */
  boolean isNodeHere(ProcessHandle process) {
    return process.isAlive() && isNodeOn(commandLine(process), realPath());
  }

  static boolean isNodeOn(List<String> commandLine, String directory) {
    return dataOf(commandLine).filter(directory::equals).isPresent();
  }

  /** Returns the arguments of a node's main class, such as {@code --config} and {@code -o}. */
  public static List<String> nodeArguments(ProcessHandle node) {
    List<String> words = commandLine(node);
    return words.subList(words.indexOf(NODE_MAIN) + 1, words.size());
  }

  /** Returns the data directory from a node's command line, or empty if it is another program's. */
  private static Optional<String> dataOf(List<String> commandLine) {
    int data = commandLine.lastIndexOf("--data");
    return commandLine.contains(NODE_MAIN) && data >= 0 && data + 1 < commandLine.size()
        ? Optional.of(commandLine.get(data + 1))
        : Optional.empty();
  }

  /**
   * Returns the client properties file of the local node that listens at one of the addresses. The
   * node must belong to the caller, because another user's file could control the caller's client.
   */
  static Optional<Path> clientPropertiesFor(
      List<InetSocketAddress> addresses, UserPrincipal caller) {
    List<InetSocketAddress> local =
        addresses.stream().filter(DataDirectory::isOfThisMachine).toList();
    if (local.isEmpty()) {
      return Optional.empty();
    }
    return ProcessHandle.allProcesses()
        .flatMap(process ->
            dataOf(commandLine(process)).stream()
                .map(data -> new DataDirectory(Path.of(data)))
                .filter(node ->
                    ProcessOwnership.areOwnedBy(
                        caller, process, node.directory, node.clientPropertiesFile()))
                .filter(node -> node.servesAt(local, process) && sharesNetwork(process))
                .filter(node -> !node.isOpen(process)))
        .map(DataDirectory::clientPropertiesFile)
        .findFirst();
  }

  /** A node that was once secured still has its file, whose settings it no longer accepts. */
  private boolean isOpen(ProcessHandle node) {
    Map<String, String> entries = readyEntries(node);
    return "false".equals(entries.get(BANNER_PREFIX + "secured"))
        && "false".equals(entries.get(BANNER_PREFIX + "encrypted"));
  }

  /** In another network namespace, such as a container's, the same address is another node's. */
  private static boolean sharesNetwork(ProcessHandle process) {
    try {
      return Files.readSymbolicLink(Path.of("/proc/self/ns/net"))
          .equals(Files.readSymbolicLink(Path.of("/proc/" + process.pid() + "/ns/net")));
    } catch (IOException _) {
      return true; // Only Linux has such namespaces.
    }
  }

  private Path clientPropertiesFile() {
    return directory.resolve(ImplicitClientSettings.FILE_NAME);
  }

  private static boolean isOfThisMachine(InetSocketAddress address) {
    InetAddress ip = address.getAddress();
    try {
      return ip != null
          && (ip.isLoopbackAddress() || NetworkInterface.getByInetAddress(ip) != null);
    } catch (SocketException unknown) {
      return false;
    }
  }

  private boolean servesAt(List<InetSocketAddress> addresses, ProcessHandle node) {
    String kafka = readiness(node).get("kafka");
    if (kafka == null) {
      return false;
    }
    InetSocketAddress bound = Connection.parse(kafka);
    // A node reports a listener without a host, which is bound to all interfaces, as localhost.
    boolean isWildcard =
        bound.getHostString().equals("localhost")
            || (!bound.isUnresolved() && bound.getAddress().isAnyLocalAddress());
    return addresses.stream()
        .anyMatch(each -> isWildcard ? each.getPort() == bound.getPort() : each.equals(bound));
  }

  static Map<String, String> parse(String text) {
    Map<String, String> entries = new LinkedHashMap<>();
    for (String line : text.lines().toList()) {
      int equals = line.indexOf('=');
      if (equals > 0) {
        entries.put(line.substring(0, equals).strip(), line.substring(equals + 1).strip());
      }
    }
    return entries;
  }

  private String realPath() {
    try {
      return directory.toRealPath().toString();
    } catch (IOException _) {
      return directory.toString();
    }
  }

  private static List<String> commandLine(ProcessHandle process) {
    Path arguments = Path.of("/proc", Long.toString(process.pid()), "cmdline");
    try {
      return List.of(Files.readString(arguments, StandardCharsets.UTF_8).split("\0"));
    } catch (NoSuchFileException _) {
      return process.info().arguments().map(List::of).orElse(List.of());
    } catch (IOException _) {
      return List.of();
    }
  }

  private Optional<String> read(String name) {
    try {
      return Optional.of(Files.readString(directory.resolve(name)));
    } catch (NoSuchFileException _) {
      return Optional.empty();
    } catch (AccessDeniedException e) {
      throw new CliException(
          ExitCode.FAILURE,
          "%s is accessible only to its owner: run this command as that user".formatted(directory),
          e);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /**
   * Checks a directory that a command is about to create or write to.
   *
   * @throws CliException with exit code 2 if it holds logs that are not Milena's
   */
  public static void checkOwnership(Path directory) {
    DirectoryOwnership.conflict(directory)
        .ifPresent(conflict -> {
          throw new CliException(ExitCode.USAGE, conflict);
        });
  }

  /** Returns the data directory that {@code start} uses by default. */
  public static Path defaultPath() {
    String named = System.getenv("MILENA_DATA");
    return named != null && !named.isBlank()
        ? Path.of(named)
        : Installation.current().stateDirectory("data");
  }
}
