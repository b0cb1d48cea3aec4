package io.milena.node.debug;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.milena.cli.CliException;
import io.milena.cli.Connection;
import io.milena.cli.DataDirectory;
import io.milena.cli.ExitCode;
import io.milena.cli.Failures;
import io.milena.cli.Output;
import io.milena.cli.RootCommand;
import io.milena.node.Banner;
import io.milena.node.settings.ShareableSettings;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.common.config.ConfigResource;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/** Collects the diagnostics of the local nodes and their cluster in one file, without secrets. */
@Command(
    name = "bundle",
    mixinStandardHelpOptions = true,
    sortOptions = false,
    description = {
      "Collect logs, settings, metrics and thread dumps in a ZIP file.",
      "Run it on a node's machine, as the node's user. It also works if the node is hung or"
          + " stopped. Passwords, keys and records are left out, but the names of hosts, users,"
          + " topics and groups are not."
    },
    footerHeading = "%nExamples:%n",
    footer = {
      "  bin/milena debug bundle",
      "  bin/milena debug bundle --data /var/lib/milena --file incident.zip"
    })
final class BundleCommand implements Callable<Integer> {

  /** The commands whose output describes the cluster. */
  private static final List<String> CLUSTER_COMMANDS =
      List.of("cluster", "features", "topics list", "groups list", "debug log-level");

  @Option(
      names = "--data",
      paramLabel = "DIR",
      description = "The data directory of a node or a local cluster. Default: that of 'start'.")
  private Path data = DataDirectory.defaultPath();

  @Option(
      names = "--file",
      paramLabel = "FILE",
      description =
          "The file to create. Default: milena-bundle-TIME.zip in the current directory, or in the"
              + " temporary directory if that is read-only.")
  private @Nullable Path file;

  @Mixin private Connection connection = new Connection();
  @Mixin private Output output = new Output();

  @SuppressWarnings("NullAway.Init") // injected by picocli
  @Spec
  private CommandSpec spec;

  @Override
  public Integer call() {
    if (!Files.isDirectory(data)) {
      throw new CliException(
          ExitCode.NOT_FOUND,
          "data directory " + data + " does not exist: specify a node's directory with --data");
    }
    List<LocalNode> nodes = new DataDirectory(data).nodes().stream().map(LocalNode::new).toList();
    boolean isBootstrapGiven = connection.isSpecified();
    Optional<String> local =
        nodes.stream().flatMap(node -> node.banner().stream()).map(Banner::bootstrap).findFirst();
    if (!isBootstrapGiven) {
      local.ifPresent(connection::bootstrap);
    }
    Path target =
        file != null
            ? file
            : defaultDirectory()
                .resolve(
                    "milena-bundle-"
                        + DateTimeFormatter.ofPattern("uuuuMMdd-HHmmss")
                            .withZone(ZoneOffset.UTC)
                            .format(Instant.now())
                        + ".zip");
    List<String> missing = write(target, nodes, isBootstrapGiven || local.isPresent());
    if (output.isJson()) {
      ObjectNode result = Output.object().put("file", target.toString());
      missing.forEach(result.putArray("missing")::add);
      output.json(result);
    } else {
      missing.forEach(part -> output.warning("not collected: " + part));
      output.line("wrote " + target + "; review it before you share it");
    }
    return ExitCode.OK;
  }

  /** In a container, the current directory is often read-only. */
  private static Path defaultDirectory() {
    return Path.of(Files.isWritable(Path.of(".")) ? "" : System.getProperty("java.io.tmpdir"));
  }

  /** Writes the bundle, and returns the parts that could not be collected. */
  private List<String> write(Path target, List<LocalNode> nodes, boolean hasCluster) {
    Redactor redactor = new Redactor();
    nodes.forEach(node -> node.addSecretsTo(redactor));
    connection
        .userProperties()
        .forEach((name, value) -> {
          if (name.matches(".*(password|secret|jaas\\.config|keystore\\.key)")) {
            redactor.add(value);
          }
        });
    try (Bundle bundle = new Bundle(target, redactor)) {
      for (LocalNode node : nodes) {
        node.collect(bundle, connection);
      }
      if (hasCluster) {
        collectCluster(bundle);
      } else {
        bundle.skip("cluster/", "no local node is ready: specify another node with --bootstrap");
      }
      return bundle.missing();
    } catch (FileAlreadyExistsException exists) {
      throw new CliException(
          ExitCode.CONFLICT, target + " already exists: specify another --file", exists);
    } catch (IOException failure) {
      throw Failures.failed("write " + target, failure);
    }
  }

  private void collectCluster(Bundle bundle) throws IOException {
    int missingBefore = bundle.missing().size();
    bundle.add("cluster/dynamic-settings.txt", this::dynamicSettings);
    // If the cluster does not respond, each further command would wait for the same timeout.
    boolean responds = bundle.missing().size() == missingBefore;
    for (String command : CLUSTER_COMMANDS) {
      String name = "cluster/" + command.replace(' ', '-') + ".txt";
      if (responds || command.equals("cluster")) {
        bundle.add(name, () -> run(command));
      } else {
        bundle.skip(name, "an earlier request to the cluster failed");
      }
    }
  }

  /**
   * Returns the dynamic settings of the live nodes and of the topics. Nodes never return secrets.
   */
  private String dynamicSettings() {
    try (Admin admin = connection.admin()) {
      List<ConfigResource> resources = new ArrayList<>();
      Failures.await(admin.describeCluster().nodes(), "list the nodes")
          .forEach(node ->
              resources.add(new ConfigResource(ConfigResource.Type.BROKER, node.idString())));
      Failures.await(admin.listTopics().names(), "list the topics")
          .forEach(topic -> resources.add(new ConfigResource(ConfigResource.Type.TOPIC, topic)));
      Map<String, String> settings = new TreeMap<>();
      Failures.await(admin.describeConfigs(resources).all(), "describe the settings")
          .forEach((resource, config) -> {
            for (ConfigEntry entry : config.entries()) {
              if (entry.source().name().startsWith("DYNAMIC_")) {
                settings.put(
                    resource.type() + " " + resource.name() + " " + entry.name(),
                    Objects.requireNonNullElse(entry.value(), ShareableSettings.HIDDEN));
              }
            }
          });
      return LocalNode.lines(settings);
    }
  }

  /** Runs another command with the same connection options. Its errors are diagnostics too. */
  private String run(String command) {
    List<String> arguments = new ArrayList<>(List.of(command.split(" ", -1)));
    arguments.addAll(List.of("--bootstrap", connection.bootstrap()));
    connection.profile().ifPresent(name -> arguments.addAll(List.of("--profile", name)));
    for (String option : List.of("--command-config", "--property", "--timeout")) {
      spec.findOption(option)
          .originalStringValues()
          .forEach(value -> arguments.add(option + "=" + value));
    }
    StringWriter text = new StringWriter();
    PrintWriter out = new PrintWriter(text);
    var _ =
        ((RootCommand) spec.root().userObject())
            .newCommandLine()
            .setOut(out)
            .setErr(out)
            .execute(arguments.toArray(String[]::new));
    return text.toString();
  }
}
