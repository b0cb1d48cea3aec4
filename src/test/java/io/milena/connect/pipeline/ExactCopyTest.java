package io.milena.connect.pipeline;

import static org.assertj.core.api.Assertions.assertThat;

import io.milena.connect.converters.ExactJsonConverter;
import io.milena.connect.pipeline.cdc.PostgresObjects;
import io.milena.connect.transforms.ExactFlatten;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class ExactCopyTest {

  private static final WorkerGroup GROUP = new WorkerGroup(WorkerGroup.DEFAULT);
  private static final Map<String, String> OF_EARLIER_RELEASE = Map.of("name", "shop");

  private static Map<String, String> settings(
      String example, String more, Map<String, String> running) {
    String text = KnownConnector.named(example).orElseThrow().example() + more;
    return ConnectorSettings.of(
        new Pipeline(new PipelineFile("", "shop.properties", text)),
        GROUP,
        Set.of(),
        running,
        running.isEmpty());
  }

  @ParameterizedTest
  @ValueSource(strings = {"debezium-postgres", "debezium-mysql", "debezium-mariadb", "jdbc"})
  void onlyANewPipelineOrOneThatAsksForItKeepsAnExactCopy(String example) {
    Map<String, String> fresh = settings(example, "", Map.of());
    assertThat(ExactCopy.isEnabled(fresh)).isTrue();
    assertThat(settings(example, "", fresh)).isEqualTo(fresh);
    assertThat(ExactCopy.warning(fresh)).isEmpty();

    Map<String, String> earlier = settings(example, "", OF_EARLIER_RELEASE);
    assertThat(earlier)
        .doesNotContainKeys(ExactCopy.ENABLED, "heartbeat.interval.ms", "skipped.operations");
    assertThat(ExactCopy.warning(earlier).orElseThrow()).contains("milena.exact.copy = true");
    assertThat(ExactCopy.isEnabled(settings(example, "milena.exact.copy = true", earlier)))
        .isTrue();
    assertThat(ExactCopy.warning(settings(example, "milena.exact.copy = false", earlier)))
        .isEmpty();
  }

  @Test
  void pluginsThatAlterValuesAreReplacedUnlessThePipelineAlreadyRunsWithThem() {
    String flatten = "org.apache.kafka.connect.transforms.Flatten$Value";
    String more = "value.converter = JsonConverter\ntransforms = f\ntransforms.f.type = " + flatten;
    Map<String, String> fresh = settings("jdbc", more, Map.of());
    assertThat(fresh)
        .containsEntry("value.converter", ExactJsonConverter.class.getName())
        .containsEntry("transforms.f.type", ExactFlatten.Value.class.getName());
    assertThat(settings("jdbc", more, fresh)).isEqualTo(fresh);
    Map<String, String> earlier =
        Map.of("value.converter", "JsonConverter", "transforms.f.type", flatten);
    assertThat(settings("jdbc", more, earlier)).containsAllEntriesOf(earlier);
  }

  @Test
  void aSourceThatKeepsDeletedRowsAlsoKeepsTruncatedOnes() {
    Map<String, String> settings = new HashMap<>(settings("debezium-postgres", "", Map.of()));
    assertThat(ExactCopy.writesTombstones(settings)).isTrue();
    settings.put("transforms.unwrap.delete.tombstone.handling.mode", "rewrite");
    assertThat(ExactCopy.writesTombstones(settings)).isFalse();
    assertThat(ExactCopy.writesTombstones(Map.of("tombstones.on.delete", "false"))).isFalse();
    assertThat(ExactCopy.writesTombstones(Map.of("skipped.operations", "d,t"))).isFalse();
  }

  @Test
  void requestsKeepAnyTableNameAndAreNotAnEdit() {
    Map<String, String> settings = settings("debezium-postgres", "", Map.of());
    ExactCopy.request(settings, List.of("public.a,b:${env:X}", "public.c"), "1");
    ExactCopy.request(settings, List.of("public.c"), "2");
    assertThat(ExactCopy.requests(settings))
        .isEqualTo(Map.of("public.a,b:${env:X}", "1", "public.c", "2"));
    assertThat(AppliedSettings.isAsApplied(settings)).isTrue();
  }

  @Test
  void aPipelineOwnsWhatItHasCreatedOrWhatAnEarlierReleaseHasNamedAfterIt() {
    assertThat(
            PostgresObjects.ownedBy(settings("debezium-postgres", "", OF_EARLIER_RELEASE), GROUP))
        .isEqualTo(new PostgresObjects("milena_shop", "milena_shop"));
    Map<String, String> custom =
        settings(
            "debezium-postgres",
            "slot.name = milena_other\npublication.autocreate.mode = disabled",
            Map.of());
    assertThat(PostgresObjects.ownedBy(custom, GROUP)).isEqualTo(PostgresObjects.NONE);
    new PostgresObjects("milena_other", "").recordIn(custom);
    assertThat(PostgresObjects.ownedBy(custom, GROUP))
        .isEqualTo(new PostgresObjects("milena_other", ""));
    custom.put("slot.name", "theirs");
    assertThat(PostgresObjects.ownedBy(custom, GROUP)).isEqualTo(PostgresObjects.NONE);
  }
}
