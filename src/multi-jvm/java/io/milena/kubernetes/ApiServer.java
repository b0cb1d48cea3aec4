package io.milena.kubernetes;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.milena.connect.Scripts;
import io.milena.node.Await;
import io.milena.testing.process.FreePorts;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/**
 * A kube-apiserver with its etcd. There is no controller manager and no kubelet, so it validates
 * and stores objects but starts no pods. The programs must be on the PATH.
 */
final class ApiServer implements AutoCloseable {

  private static final String TOKEN = "test-token";

  private final Path directory;
  private final List<Process> processes = new ArrayList<>();
  private final Scripts tools;

  ApiServer(Path directory) throws IOException {
    this.directory = Files.createDirectories(directory);
    this.tools = new Scripts(Map.of("KUBECONFIG", directory + "/config", "HOME", directory + ""));
  }

  /** Starts both processes, and waits until the API is ready. */
  void start() throws Exception {
    String etcd = "http://127.0.0.1:" + FreePorts.next();
    int port = FreePorts.next();
    launch(
        "etcd --unsafe-no-fsync --listen-client-urls %s --advertise-client-urls %1$s --listen-peer-urls http://127.0.0.1:%d"
            .formatted(etcd, FreePorts.next()));
    Files.writeString(directory.resolve("tokens.csv"), TOKEN + ",admin,1,system:masters\n");
    tools.run(0, "openssl genrsa -out " + directory + "/accounts.key 2048");
    launch(
        ("kube-apiserver --etcd-servers %s --bind-address 127.0.0.1 --secure-port %d --cert-dir ."
                + " --advertise-address 192.0.2.1 --service-cluster-ip-range 10.96.0.0/16"
                + " --token-auth-file tokens.csv --disable-admission-plugins ServiceAccount"
                + " --service-account-issuer test --service-account-key-file accounts.key"
                + " --service-account-signing-key-file accounts.key")
            .formatted(etcd, port));
    Files.writeString(
        directory.resolve("config"),
        """
        apiVersion: v1
        kind: Config
        clusters: [{name: test, cluster: {server: "https://127.0.0.1:%d", insecure-skip-tls-verify: true}}]
        users: [{name: test, user: {token: %s}}]
        contexts: [{name: test, context: {cluster: test, user: test}}]
        current-context: test
        """
            .formatted(port, TOKEN));
    Await.until(
        () -> tools.run(0, "bash -c", "kubectl get --raw /readyz || true").equals("ok"),
        "the API server is ready; see " + directory);
  }

  private void launch(String words) throws IOException {
    String[] command = words.split(" ");
    processes.add(
        new ProcessBuilder(command)
            .directory(directory.toFile())
            .redirectErrorStream(true)
            .redirectOutput(directory.resolve(command[0] + ".log").toFile())
            .start());
  }

  /** Returns the runner for commands such as kubectl and helm, which then use this server. */
  Scripts tools() {
    return tools;
  }

  /** Returns a stored object, such as {@code statefulset/milena}. */
  JsonNode get(String namespace, String object) throws Exception {
    return new ObjectMapper()
        .readTree(tools.run(0, "kubectl get -o json -n " + namespace + " " + object));
  }

  @Override
  public void close() {
    processes.forEach(process -> process.destroyForcibly().onExit().join());
  }
}
