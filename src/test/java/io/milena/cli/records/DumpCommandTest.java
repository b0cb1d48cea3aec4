package io.milena.cli.records;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.apache.kafka.common.record.internal.ControlRecordType.ABORT;
import static org.apache.kafka.common.record.internal.ControlRecordType.COMMIT;
import static org.assertj.core.api.Assertions.assertThat;

import io.milena.storage.batch.BatchLayout;
import io.milena.storage.segment.LogFiles;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.header.Header;
import org.apache.kafka.common.header.internals.RecordHeader;
import org.apache.kafka.common.record.internal.ControlRecordType;
import org.apache.kafka.common.record.internal.EndTransactionMarker;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.apache.kafka.common.utils.Utils;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import picocli.CommandLine;

class DumpCommandTest {
  private static final SimpleRecord RECORD = new SimpleRecord(1, new byte[] {'v'});

  private final StringWriter err = new StringWriter();
  private Path log;

  @BeforeEach
  void createQuarantine(@TempDir Path data) throws IOException {
    String name = LogFiles.uniqueName(new TopicPartition("orders", 2), LogFiles.STRAY_DIRECTORY);
    log = Files.createDirectory(data.resolve(name));
  }

  @Test
  void jsonCanBeProducedAgain() throws IOException {
    byte[] key = {-1, 0};
    Header[] headers = {new RecordHeader("é", key)};
    write(
        0,
        MemoryRecords.withRecords(
            Compression.gzip().build(), new SimpleRecord(7, key, null, headers)));

    ProducerRecord<byte[], byte[]> copy =
        new JsonRecords(new Destination("copy", null, false))
            .read(dump(0, log, "-Ojson").getBytes(UTF_8), 1);
    assertThat(copy.partition()).isEqualTo(2);
    assertThat(copy.timestamp()).isEqualTo(7);
    assertThat(copy.key()).isEqualTo(key);
    assertThat(copy.value()).isNull();
    assertThat(copy.headers()).containsExactly(headers);
  }

  @Test
  void omitsTransactionsWithoutACommitMarker() throws IOException {
    Path first = write(0, plain(0), transactional(1), marker(2, ABORT), transactional(3));
    write(4, marker(4, COMMIT), transactional(5));

    assertThat(offsets(dump(0, log))).containsExactly("0", "3");
    assertThat(err.toString()).contains("omitted 2 record(s)");
    assertThat(offsets(dump(0, first))).containsExactly("0");
    assertThat(offsets(dump(0, log, "--uncommitted", "--from=1", "--to=3")))
        .containsExactly("1", "3");
  }

  @ParameterizedTest
  @ValueSource(ints = {BatchLayout.BASE_OFFSET, BatchLayout.LENGTH, BatchLayout.HEADER_BYTES})
  void continuesAfterACorruptMarkerWithoutCommittingItsTransaction(int position)
      throws IOException {
    MemoryRecords corrupt = marker(1, ABORT);
    corrupt.buffer().put(position, (byte) 99);
    write(0, transactional(0), corrupt, transactional(2), marker(3, COMMIT));

    assertThat(offsets(dump(1, log))).containsExactly("2");
    assertThat(err.toString()).containsOnlyOnce("skipped the corrupt");
  }

  private static MemoryRecords plain(long offset) {
    return MemoryRecords.withRecords(offset, Compression.NONE, RECORD);
  }

  private static MemoryRecords transactional(long offset) {
    return MemoryRecords.withTransactionalRecords(
        offset, Compression.NONE, 9, (short) 0, 0, 0, RECORD);
  }

  private static MemoryRecords marker(long offset, ControlRecordType type) {
    return MemoryRecords.withEndTransactionMarker(
        offset, 1, 0, 9, (short) 0, new EndTransactionMarker(type, 0));
  }

  private Path write(long baseOffset, MemoryRecords... batches) throws IOException {
    ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    Stream.of(batches).forEach(batch -> bytes.writeBytes(Utils.toArray(batch.buffer())));
    return Files.write(LogFiles.file(log, baseOffset, LogFiles.LOG), bytes.toByteArray());
  }

  private String dump(int exitCode, Object... arguments) {
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    CommandLine command = new CommandLine(new DumpCommand(out)).setErr(new PrintWriter(err));
    assertThat(command.execute(Stream.of(arguments).map(String::valueOf).toArray(String[]::new)))
        .as("%s", err)
        .isEqualTo(exitCode);
    return out.toString(UTF_8);
  }

  private static List<String> offsets(String text) {
    return text.lines().map(line -> line.split("\t")[0]).toList();
  }
}
