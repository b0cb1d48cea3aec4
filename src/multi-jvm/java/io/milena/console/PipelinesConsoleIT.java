package io.milena.console;

import static org.assertj.core.api.Assertions.assertThat;

import io.milena.connect.FileWorker;
import io.milena.node.TestNode;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Isolated;

/** The pages of pipelines, with a real worker. */
@Tag("connect")
@Timeout(300)
@Isolated
class PipelinesConsoleIT {

  @Test
  void aPipelineIsTriedAndAppliedAndItsDeadLettersGoBack(@TempDir Path directory) throws Exception {
    Path copy = directory.resolve("copy");
    String sink =
        "connector.class = FileStreamSinkConnector\ntopics = orders\nfile = %s\nerrors.tolerance = all\n"
            .formatted(copy);
    String later = "connector.class = FileStreamSinkConnector\ntopics = later\n";
    try (TestNode node =
            TestNode.start(
                directory.resolve("data"),
                Map.of("milena.http", "127.0.0.1:0", "group.initial.rebalance.delay.ms", "0"));
        Visitor visitor = new Visitor(directory, node.http())) {
      try (KafkaProducer<String, String> producer = node.producer(Map.of())) {
        for (String value : List.of("{\"id\":1}", "{\"id\":2}", "{\"id\":3}", "oops", "ouch")) {
          producer.send(new ProducerRecord<>("orders", 0, null, value));
        }
      }
      visitor.open("/pipelines", "No worker is running");
      try (FileWorker _ = new FileWorker(directory, node.bootstrap())) {
        visitor.sees("0 pipelines on 1 worker");
        fillIn(visitor, sink + "task.max = 1");
        visitor.sees("Line 5: unknown setting task.max", "read: orders null {\"id\":1}");
        visitor.inspect("pipeline-dry-run");
        visitor.type(
            "Settings",
            sink + "value.converter = JsonConverter\nvalue.converter.schemas.enable = false");
        visitor.press("Dry run");
        visitor.sees("read: orders null {\"id\":3}");
        assertThat(copy).doesNotExist();
        visitor.press("Apply");
        visitor.sees("State Running", "Records 3", "2 Converting byte[]", "Unrecognized token");
        visitor.inspect("pipeline");

        visitor.open("/pipelines", "archive sink Running 3");
        visitor.inspect("pipelines");
        fillIn(visitor, sink + "value.converter = StringConverter");
        visitor.sees("This replaces the pipeline archive", "JsonConverter -> StringConverter");
        visitor.press("Apply");
        visitor.sees("Records 0");
        visitor.press("Send 2 back");
        visitor.press("Preview");
        visitor.press("Send back");
        visitor.sees("Records 2");
        visitor.press("Pause");
        visitor.sees("stops processing records");
        visitor.press("Pause");
        visitor.sees("State Paused");
        visitor.press("Resume");
        visitor.sees("continues from where it stopped");
        visitor.press("Resume");
        visitor.sees("State Running");
        editWithoutSeeingTheSecret(visitor, sink, copy);
      }
      try (FileWorker worker = new FileWorker(directory, node.bootstrap())) {
        Files.writeString(directory.resolve("pipelines/later.properties"), later);
        visitor.open("/pipelines", "1 pipeline on 1 worker", "later sink Running");
        worker.kill();
      }
      visitor.sees("No worker is running, so no records are copied", "later Waiting");
      assertThat(visitor.text()).doesNotContain("Pipelines copy data", "archive");
      visitor.open("/diagnostics", "No Connect worker is running", "later");
      assertThat(copy).hasContent("{id=1}\n{id=2}\n{id=3}\noops\nouch");
    }
  }

  private static void editWithoutSeeingTheSecret(Visitor visitor, String sink, Path copy)
      throws Exception {
    String settings = sink + "value.converter = StringConverter\n";
    edit(visitor, settings + "api.credential = sesame");
    visitor.press("Apply");
    visitor.sees("api.credential = [hidden]");
    edit(visitor, settings + "api.credential = [hidden]\ntasks.max = 1");
    visitor.sees("tasks.max: (not set) -> 1");
    assertThat(visitor.text())
        .doesNotContain("api.credential changes", "sesame", "errors.log.enable");
    visitor.press("Apply");
    visitor.sees("tasks.max = 1");

    String elsewhere = settings.replace(copy.toString(), copy + "/no/such/file");
    edit(visitor, elsewhere + "api.credential = [hidden]");
    visitor.sees("enter api.credential again", "the change of file");
    visitor.inspect("pipeline-edit");
    visitor.type("Settings", elsewhere);
    visitor.press("Dry run");
    visitor.press("Apply");
    visitor.sees("State Retrying");
    visitor.open("/pipelines", "Retrying");
    visitor.seesWholeTables();
    visitor.inspect("pipelines-retrying");
    visitor.open("/diagnostics", "Pipeline archive is retrying");
    visitor.inspect("diagnostics-pipeline");
    visitor.open("/topics", "archive-errors");
    assertThat(visitor.text()).doesNotContain("connect-");
    visitor.open("/topics?internal=true", "connect-reports");
  }

  private static void edit(Visitor visitor, String settings) throws Exception {
    visitor.openDialog("Edit");
    visitor.type("Settings", settings);
    visitor.press("Dry run");
  }

  private static void fillIn(Visitor visitor, String settings) throws Exception {
    visitor.press("New pipeline");
    visitor.type("Name", "archive");
    visitor.type("Settings", settings);
    visitor.press("Dry run");
  }
}
