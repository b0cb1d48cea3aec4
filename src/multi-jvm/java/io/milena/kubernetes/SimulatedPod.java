package io.milena.kubernetes;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.milena.connect.Scripts;
import io.milena.node.Await;
import io.milena.testing.process.NodeProcess.Location;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Base64;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;

/**
 * Does for one pod of a StatefulSet what a kubelet would do. It creates the volumes, runs the first
 * container's command with deploy/docker/simulate.sh, and sends its probes and its preStop hook.
 */
final class SimulatedPod implements AutoCloseable {

  private static final Scripts SHELL = new Scripts(Map.of());

  private final ApiServer api;
  private final String namespace;
  private final JsonNode spec;
  private final JsonNode container;
  private final Path directory;
  private final Location location;
  private final Map<String, String> fields;
  private final List<String> mounts = new ArrayList<>();
  private Process process;

  /**
   * @param directory keeps the pod's volumes and output across restarts
   * @param hosts the file that replaces the cluster's DNS
   */
  SimulatedPod(
      ApiServer api,
      JsonNode statefulSet,
      int ordinal,
      Path directory,
      Location location,
      Path hosts)
      throws Exception {
    this.api = api;
    this.namespace = statefulSet.at("/metadata/namespace").asText();
    this.spec = statefulSet.at("/spec/template/spec");
    this.container = spec.at("/containers/0");
    this.directory = directory;
    this.location = location;
    this.fields =
        Map.of(
            "metadata.name", statefulSet.at("/metadata/name").asText() + "-" + ordinal,
            "status.hostIP", location.host(),
            "metadata.labels['topology.kubernetes.io/zone']", "zone-" + ordinal);
    mounts.add(hosts + ":/etc/hosts");
    for (JsonNode mount : container.path("volumeMounts")) {
      mounts.add(
          createVolume(mount.path("name").asText()) + ":" + mount.path("mountPath").asText());
    }
  }

  /** Creates a volume that belongs to root, and that the container accesses through its group. */
  private Path createVolume(String name) throws Exception {
    Path volume = Files.createDirectories(directory.resolve("volumes").resolve(name));
    boolean isReadOnly = false;
    for (JsonNode source : spec.path("volumes")) {
      if (source.path("name").asText().equals(name)) {
        for (Map.Entry<String, byte[]> file : filesOf(source).entrySet()) {
          Files.write(volume.resolve(file.getKey()), file.getValue());
        }
        isReadOnly = !source.has("emptyDir");
      }
    }
    SHELL.run(0, (isReadOnly ? "chmod -R g=rX,o= " : "chmod 2775 ") + volume);
    return volume;
  }

  private Map<String, byte[]> filesOf(JsonNode volume) throws Exception {
    Map<String, byte[]> files = new HashMap<>();
    if (volume.has("configMap")) {
      api.get(namespace, "configmap/" + volume.at("/configMap/name").asText())
          .path("data")
          .properties()
          .forEach(file ->
              files.put(file.getKey(), file.getValue().asText().getBytes(StandardCharsets.UTF_8)));
    } else if (volume.has("secret")) {
      api.get(namespace, "secret/" + volume.at("/secret/secretName").asText())
          .path("data")
          .properties()
          .forEach(file ->
              files.put(file.getKey(), Base64.getDecoder().decode(file.getValue().asText())));
    }
    return files;
  }

  /** Starts the container without waiting for it. */
  void start() throws IOException {
    List<String> command = new ArrayList<>(location.entry());
    command.addAll(List.of("deploy/docker/simulate.sh", directory.resolve("root").toString()));
    command.addAll(environment());
    container.path("command").forEach(word -> command.add(word.asText()));
    container.path("args").forEach(word -> command.add(word.asText()));
    ProcessBuilder builder =
        new ProcessBuilder(command)
            .redirectErrorStream(true)
            .redirectOutput(ProcessBuilder.Redirect.appendTo(directory.resolve("output").toFile()));
    builder.environment().put("MOUNTS", String.join(" ", mounts));
    builder.environment().put("SHARE_NETWORK", "true");
    builder
        .environment()
        .put("READ_ONLY", container.at("/securityContext/readOnlyRootFilesystem").asText());
    process = builder.start();
  }

  private List<String> environment() {
    List<String> variables =
        new ArrayList<>(List.of("JAVA_HOME=" + System.getProperty("java.home")));
    for (JsonNode variable : container.path("env")) {
      String field = variable.at("/valueFrom/fieldRef/fieldPath").asText();
      String value = field.isEmpty() ? variable.path("value").asText() : fields.get(field);
      variables.add(variable.path("name").asText() + "=" + value);
    }
    return variables;
  }

  /** Waits until all probes succeed. */
  void awaitReady() {
    for (String probe : List.of("startupProbe", "livenessProbe", "readinessProbe")) {
      Await.until(
          () -> {
            assertThat(process.isAlive()).as(this::output).isTrue();
            return succeeds(container.path(probe).path("httpGet"));
          },
          probe + " of " + fields.get("metadata.name"),
          TimeUnit.MINUTES.toNanos(4));
    }
  }

  /** Waits until the command of the readiness probe succeeds. */
  void awaitReadinessCommand() {
    String command =
        container
            .at("/readinessProbe/exec/command")
            .valueStream()
            .map(JsonNode::asText)
            .collect(Collectors.joining(" "));
    Await.until(
        () -> {
          assertThat(process.isAlive()).as(this::output).isTrue();
          // Before the first output, the container's file system may not be mounted yet.
          return !output().isEmpty()
              && exec("if %s; then echo passed; else sleep 1; fi".formatted(command))
                  .contains("passed");
        },
        "readinessProbe of " + fields.get("metadata.name"),
        TimeUnit.MINUTES.toNanos(4));
  }

  private boolean succeeds(JsonNode httpGet) throws Exception {
    JsonNode port =
        container
            .path("ports")
            .valueStream()
            .filter(each -> each.path("name").equals(httpGet.path("port")))
            .findFirst()
            .orElseThrow();
    String url =
        "%s://%s:%s%s"
            .formatted(
                httpGet.path("scheme").asText(),
                location.host(),
                port.path("containerPort"),
                httpGet.path("path").asText());
    return SHELL
        .run(
            0,
            "bash -c",
            "curl -sk --noproxy '*' -o /dev/null -w '%{http_code}' \"$0\" || sleep 1",
            url)
        .equals("200");
  }

  /** Runs a shell command in the container as {@code kubectl exec} does, and returns its output. */
  String exec(String command) throws Exception {
    List<String> words = new ArrayList<>(environment());
    words.addAll(
        List.of("PATH=/opt/milena/bin:/usr/bin:/bin", "MILENA_BUILD=off", "MILENA_AOT=off"));
    words.addAll(List.of("bash", "-ec", command));
    return SHELL.run(
        0,
        "nsenter --target %d --all --root --wd --setuid %s --setgid 0 env -i"
            .formatted(main().pid(), spec.at("/securityContext/runAsUser")),
        words.toArray(String[]::new));
  }

  /** Runs the preStop hook, which must succeed, then sends SIGTERM and waits for the exit. */
  void stop() throws Exception {
    assertThat(succeeds(container.at("/lifecycle/preStop/httpGet"))).as("preStop").isTrue();
    terminate();
  }

  /** Sends SIGTERM and waits for the exit. */
  void terminate() throws InterruptedException {
    main().destroy();
    assertThat(process.waitFor()).as(this::output).isIn(0, 143);
  }

  private ProcessHandle main() {
    return process.children().findFirst().orElseThrow(() -> new AssertionError(output()));
  }

  /** Returns what the container has printed in all of its runs. */
  String output() {
    try {
      return Files.readString(directory.resolve("output"));
    } catch (IOException failure) {
      return failure.toString();
    }
  }

  @Override
  public void close() {
    if (process != null) {
      process.descendants().forEach(ProcessHandle::destroyForcibly);
      process.destroyForcibly().onExit().join();
    }
  }
}
