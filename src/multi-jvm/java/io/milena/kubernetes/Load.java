package io.milena.kubernetes;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/** Controls a {@link LoadMain} process, which commits and aborts transactions in a new topic. */
final class Load implements AutoCloseable {

  private final String topic;
  private final Path log;
  private final Process process;

  Load(Release release, String bootstrap, String topic) throws IOException {
    this.topic = topic;
    log = Release.LOGS.resolve(topic + "-load.log");
    ProcessBuilder builder = new ProcessBuilder(KubernetesCluster.ENTER.split(" "));
    builder
        .command()
        .addAll(
            List.of(
                System.getProperty("java.home") + "/bin/java",
                "@config/cli-jvm.options",
                "-XX:-UsePerfData",
                "-cp",
                System.getProperty("java.class.path"),
                LoadMain.class.getName(),
                bootstrap,
                release.credentials().getParent().toString(),
                topic));
    process = builder.redirectError(log.toFile()).start();
  }

  String topic() {
    return topic;
  }

  /** Waits until further transactions have been committed. */
  void awaitCommits() throws IOException {
    request("await");
  }

  /**
   * Stops writing, and asserts that the topic has each committed record once and in order, and no
   * aborted one.
   *
   * @return the records as PARTITION/VALUE
   */
  List<String> stopAndVerify() throws IOException {
    return request("verify");
  }

  /** Returns the committed values of another topic with the same number of partitions. */
  List<String> read(String otherTopic) throws IOException {
    return request("read " + otherTopic);
  }

  private List<String> request(String command) throws IOException {
    assertThat(process.isAlive()).as(Files.readString(log)).isTrue();
    process.outputWriter().append(command).append('\n').flush();
    String response = process.inputReader().readLine();
    assertThat(response).as(Files.readString(log)).isNotNull();
    return List.of(response.split(" "));
  }

  @Override
  public void close() {
    process.descendants().forEach(ProcessHandle::destroyForcibly);
    process.onExit().join();
  }
}
