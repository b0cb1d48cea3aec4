package io.milena.kubernetes;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;

/** A secured Helm release named "m", whose pods run. Its nodes are the pods m-0, m-1 and so on. */
final class Release {

  static final Path THIS_BUILD = Path.of(".");
  static final Path LOGS = Path.of("target/test-logs/kubernetes");

  private static final String CHART = "deploy/helm/milena";

  private final KubernetesCluster cluster;
  private final String namespace;
  private final Path directory;
  private Path checkout;

  /**
   * @param directory receives the CA and other temporary files
   * @param checkout the built project or the unpacked archive whose chart and image are installed
   */
  Release(KubernetesCluster cluster, String namespace, Path directory, Path checkout) {
    this.cluster = cluster;
    this.namespace = namespace;
    this.directory = directory;
    this.checkout = checkout;
  }

  /**
   * Installs three nodes with additional comma-separated values, and waits until they are ready.
   */
  void install(String values) throws Exception {
    Files.createDirectories(LOGS);
    cluster.createNamespace(namespace);
    cluster.run(0, checkout + "/bin/milena certs init --export " + directory.resolve("ca"));
    kubectl("create secret generic milena --from-file=" + directory.resolve("ca"));
    for (String pod : List.of("m-0", "m-1", "m-2")) {
      createVolume(pod);
    }
    helm(
        0,
        "--install -f %svalues.yaml --set image.tag=%s,%s"
            .formatted(KubernetesCluster.FILES, cluster.loadImage(checkout), values));
    awaitReady();
  }

  /**
   * Changes the chart and the image to those of another project directory, and waits for the
   * rollout.
   */
  void upgradeTo(Path next) throws Exception {
    String tag = cluster.loadImage(next);
    if (field("pod/m-0", "/spec/containers/0/image").endsWith(":" + tag)) {
      kubectl("rollout restart statefulset"); // Helm replaces no pod if the image is the same.
    }
    checkout = next;
    set("image.tag=" + tag);
  }

  /** Changes comma-separated values, and waits for the rollout. */
  void set(String values) throws Exception {
    helm(0, "--set " + values);
    awaitReady();
  }

  /** Runs {@code helm upgrade}, which keeps the earlier values. */
  String helm(int exitCode, String options) throws Exception {
    return cluster.run(
        exitCode,
        "helm upgrade m %s -n %s --reuse-values %s"
            .formatted(checkout.resolve(CHART), namespace, options));
  }

  String kubectl(String words, String... more) throws Exception {
    return cluster.run(0, "kubectl -n " + namespace + " " + words, more);
  }

  /** Runs the milena command in the first pod. */
  String milena(String words, String... more) throws Exception {
    return kubectl("exec m-0 -- milena " + words, more);
  }

  /** Runs the milena command as the administrator outside of the pods. */
  String milenaOutside(String bootstrap, String words, String... more) throws Exception {
    return cluster.run(
        0,
        "%s/bin/milena %s -b %s --command-config %s"
            .formatted(checkout, words, bootstrap, credentials()),
        more);
  }

  /** Asserts that a host name within the namespace leads to a node whose certificate covers it. */
  void verifyCertificate(String host) throws Exception {
    cluster.run(
        0,
        "curl -fsS --max-time 20 --cacert %s https://%s.%s.svc.cluster.local:8080/health/live"
            .formatted(directory.resolve("ca/ca.pem"), host, namespace));
  }

  /** Returns the address of the bootstrap Service. */
  String bootstrap() {
    return "m." + namespace + ".svc.cluster.local:9092";
  }

  /** Returns the administrator's client.properties. */
  Path credentials() {
    return directory.resolve("ca/client.properties");
  }

  /** Creates an empty volume for a pod, and returns its directory. */
  Path createVolume(String pod) throws Exception {
    return cluster.createVolume(namespace, "data-" + pod);
  }

  /** Returns a field of an object, given as a JSON pointer, or "" if it is absent. */
  String field(String object, String pointer) throws Exception {
    return cluster.get(namespace, object).at(pointer).asText();
  }

  /** Returns the IDs of the running containers, which change when a pod restarts or is replaced. */
  List<String> containers() throws Exception {
    return List.of(
        kubectl("get pods -o jsonpath={.items[*].status.containerStatuses[*].containerID}")
            .split(" "));
  }

  /** Requests an eviction, as {@code kubectl drain} does, and returns the response. */
  String evict(int exitCode, String pod) throws Exception {
    Path request =
        Files.writeString(
            directory.resolve("eviction.json"),
            """
            {"apiVersion": "policy/v1", "kind": "Eviction", "metadata": {"name": "%s"}}
            """
                .formatted(pod));
    return cluster.run(
        exitCode,
        "kubectl create --raw /api/v1/namespaces/%s/pods/%s/eviction -f %s"
            .formatted(namespace, pod, request));
  }

  /** Waits until all StatefulSets have exactly their pods, and these are current and ready. */
  void awaitReady() {
    KubernetesCluster.await("all pods are ready; see " + LOGS)
        .until(() ->
            cluster
                .get(namespace, "pods,statefulsets")
                .path("items")
                .valueStream()
                .allMatch(Release::isReady));
  }

  private static boolean isReady(JsonNode object) {
    JsonNode status = object.path("status");
    if (object.path("kind").asText().equals("Pod")) {
      return !object.path("metadata").has("deletionTimestamp")
          && status.at("/containerStatuses/0/ready").asBoolean();
    }
    return status.path("observedGeneration").equals(object.at("/metadata/generation"))
        && Stream.of("replicas", "updatedReplicas", "readyReplicas")
            .allMatch(count -> status.path(count).equals(object.at("/spec/replicas")));
  }

  /** Waits until a pod's container has exited after logging a message. */
  void awaitExit(String pod, String message) {
    KubernetesCluster.await(pod + " has exited")
        .untilAsserted(() -> assertThat(kubectl("logs --previous " + pod)).contains(message));
  }

  /** Saves the states, events and logs of the current pods in {@link #LOGS}. */
  void saveLogs(String name) throws Exception {
    Files.writeString(
        LOGS.resolve(name + "-pods.log"),
        kubectl("get pods -o wide")
            + kubectl("events")
            + kubectl(
                "logs -l app.kubernetes.io/instance=m --all-containers --prefix --tail=-1"
                    + " --ignore-errors"));
  }
}
