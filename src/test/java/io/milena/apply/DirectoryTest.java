package io.milena.apply;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import io.milena.cli.CliException;
import io.milena.connect.pipeline.PipelineFile;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class DirectoryTest {

  @TempDir Path root;

  private void write(String name, String text) throws IOException {
    ExportCommand.write(Map.of(name, text), root);
  }

  private String failure() {
    return catchThrowableOfType(CliException.class, () -> Directory.read(root))
        .getMessage()
        .replace(root + "/", "");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '`',
      textBlock =
          """
          topic: {}                                        | :1: unknown key 'topic': did you mean topics?
          kind: KafkaTopic                                 | :1: unknown key 'kind': the keys here are topics,
          topics:                                          | :1: topics must be a mapping
          topics: [a]                                      | :1: topics must be a mapping
          - a                                              | :1: the file must be a mapping
          topics:¶  a:¶  a:                                | :3: 'a' is already in line 2
          topics: {a: }¶---¶topics: {a: }                  | :3: this topic is already declared at a.yaml:1
          topics:¶  a:¶    partition: 3                    | :3: unknown key 'partition': did you mean partitions?
          topics:¶  a:¶    partitions: three               | :3: partitions must be a whole number
          topics: {a: {replication-factor: 65537}}         | :1: replication-factor must be a whole number
          topics:¶  a:¶    config:¶      retention: 3d     | :4: Unknown topic config name: retention. Did you mean
          topics: {a: {config: {retention.ms: 3 moons}}}   | :1: retention.ms: '3 moons' is not a duration
          topics: {a: {config: {retention.ms: }}}          | :1: retention.ms has no value
          topics: {a: {config: {preallocate: yes}}}        | :1: Invalid value yes for configuration preallocate
          topics: {a: {config: {cleanup.policy: [a]}}}     | :1: cleanup.policy must be a single value
          topics:¶\ta:                                     | :2: this is not valid YAML
          topics: &t {a: {config: *t}}                     | :1: a must be a single value
          groups: {q: {config: {share.ordr: key}}}         | :1: Unknown group config name: share.ordr. Did you mean
          groups: {q: {config: {share.filter: !a b}}}      | :1: tags are not supported
          schemas: {a: }                                   | :1: a needs the key 'file'
          schemas: {a: {file: a.avsc}}                     | :1: cannot read the schema
          users: {ana: {password: sesame}}                 | :1: a password must not be in these files
          users: {ana: {password: sesame: x}}              | :1: this is not valid YAML
          acls: [{principal: ana, topic: a, allow: Read}]  | :1: a principal needs its type: write User:ana
          acls: [{principal: 'User:a', topic: a}]          | :1: an entry of acls needs exactly one of allow, deny
          acls: [{principal: 'User:a', topic: a, deny: []}] | :1: deny is empty
          acls: [{principal: 'User:a', topic: a, deny: x}] | :1: 'x' is not an operation
          acls: [{principal: 'User:a', cluster: false, allow: All}] | :1: this names no resource
          acls:¶- principal: User:a¶  topic: *             | :3: this is not valid YAML
          quotas: [{limits: {producer_byte_rate: 1}}]      | :1: this quota names no client
          quotas: [{user: a, default-user: true}]          | :1: an entry of quotas needs exactly one of user, default-user
          quotas: [{user: a, limits: {a: 1MB}}]            | :1: a must be a positive number
          """)
  void errorNamesTheFileTheLineAndTheRemedy(String yaml, String error) throws IOException {
    write("a.yaml", yaml.replace('¶', '\n'));

    assertThat(failure()).contains("a.yaml" + error).doesNotContain("sesame");
  }

  @Test
  void reportsTheErrorsOfAllFiles() throws IOException {
    write("a.yaml", "topics: {a: , b: {partitions: 0}}");
    write("team/b.yml", "topics: {a: }");
    Files.write(root.resolve("c.yaml"), "groups: {é: }".getBytes(StandardCharsets.ISO_8859_1));

    assertThat(failure())
        .contains(
            "a.yaml:1: partitions",
            "team/b.yml:1: this topic is already declared at a.yaml:1",
            "c.yaml is not UTF-8");
  }

  @Test
  void readsFilesAsWindowsSavesThem() throws IOException {
    Files.writeString(
        root.resolve("a.yaml"), "\ufefftopics:\r\n  a:\r\n", StandardCharsets.UTF_16LE);
    write("b.YAML", "\ufeff# A comment\r\ntopics:\r\n  no:\r\n---\r\n");

    assertThat(Directory.read(root).declared().topics()).containsOnlyKeys("a", "no");
  }

  @Test
  void noFileIsSkippedSilently() throws IOException {
    List<String> unknown =
        List.of(
            "topics.json",
            "b.yaml.txt",
            "a.sql",
            "schemas/a.avsc",
            "pipelines/a.yaml",
            "pipelines/old/a.properties",
            "sql/a.ksql");
    for (String name : unknown) {
      write(name, "");
    }
    write("a.yaml", "topics: {a: }");
    write("README.md", "");
    write(".github/ci.yaml", "on: push");

    assertThat(failure().lines().skip(1).map(line -> line.strip().split(" ", 2)[0]))
        .containsExactlyInAnyOrderElementsOf(unknown);
  }

  @Test
  void emptyDirectoryIsAnError() throws IOException {
    write("a.yaml", "# nothing yet");

    assertThat(failure()).contains("declares nothing");
  }

  @Test
  void pipelineOfAnyNameHasAFileInItsDirectory() throws IOException {
    List<String> names = List.of("../../a", ".hidden", "#a b+c", "100%2F", "é.json", "shop-1_a.b");
    for (String name : names) {
      write("pipelines/" + Pipelines.encodedName(name) + ".properties", "");
    }

    assertThat(Directory.read(root).pipelines())
        .map(PipelineFile::name)
        .containsExactlyInAnyOrderElementsOf(names);
  }
}
