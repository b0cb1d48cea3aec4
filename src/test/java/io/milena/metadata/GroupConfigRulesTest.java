package io.milena.metadata;

import static io.milena.metadata.MetadataFixture.set;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.milena.metadata.config.ConfigDefinitions;
import io.milena.metadata.config.EffectiveConfigs;
import io.milena.metadata.config.OffsetReset;
import io.milena.metadata.config.group.EffectiveGroupConfig;
import io.milena.metadata.config.group.GroupConfigCache;
import io.milena.metadata.config.group.MembershipConfig;
import io.milena.metadata.config.group.ShareGroupConfig;
import java.util.Map;
import org.apache.kafka.common.IsolationLevel;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class GroupConfigRulesTest {

  private static final ConfigResource GROUP = new ConfigResource(ConfigResource.Type.GROUP, "g");

  private final MetadataFixture cluster = MetadataFixture.withNodes(1);
  private final GroupConfigCache configs = new GroupConfigCache(cluster::image, Map.of());

  @ParameterizedTest
  @CsvSource({
    "share.record.lock.duration.ms,     43200001,        43200000",
    "share.delivery.count.limit,        0,               at least 1",
    "share.partition.max.record.locks,  4001,            100 to 4000",
    "share.heartbeat.interval.ms,       100,             5000 to 15000",
    "share.auto.offset.reset,           by_duration:2h,  by_duration:PT2H",
    "share.auto.offset.reset,           by_duration:-P1D, by_duration:PT2H",
    "share.order,                       partition,       'none, key'",
    "share.retry.backoff.ms,            900001,          share.retry.backoff.max.ms",
    "streams.num.standby.replicas,      3,               0 to 2",
    "streams.task.offset.interval.ms,   100,             range 15000 to",
    "streams.rack.aware.assignment.tags, 'zone,,rack',   must not be empty",
    "streams.assignor.name,             range,           sticky",
    "errors.deadletterqueue.topic.name, failed,          must start with",
    "errors.deadletterqueue.topic.name, __failed,        reserved",
    "errors.deadletterqueue.topic.name, dlq.a b,         invalid"
  })
  void invalidValueIsRejectedWithARemedy(String name, String value, String remedy) {
    var result = cluster.alter(GROUP, set(name, value));

    assertThat(result.error()).isEqualTo(Errors.INVALID_CONFIG);
    assertThat(result.message()).contains(name).contains(remedy);
    assertThat(cluster.image().overrides(GROUP)).isEmpty();
  }

  @Test
  void viewFollowsTheOverridesOfItsGroupOnly() {
    EffectiveGroupConfig before = configs.of("g");
    assertThat(before).isEqualTo(EffectiveGroupConfig.DEFAULT).isSameAs(configs.of("other"));

    cluster.alter(
        GROUP,
        set("share.record.lock.duration.ms", "43200000"),
        set("share.auto.offset.reset", "by_duration:PT1M"),
        set("share.isolation.level", "read_committed"),
        set("share.order", "key"),
        set("errors.deadletterqueue.topic.name", "dlq.jobs"));

    ShareGroupConfig share = configs.of("g").share();
    assertThat(share.recordLockDurationMs()).isEqualTo(43_200_000);
    assertThat(share.autoOffsetReset()).isEqualTo(new OffsetReset.ByDuration(60_000));
    assertThat(share.isolationLevel()).isEqualTo(IsolationLevel.READ_COMMITTED);
    assertThat(share.isOrderedByKey()).isTrue();
    assertThat(share.deadLetters().topic()).isEqualTo("dlq.jobs");
    assertThat(configs.of("g").share()).isSameAs(share);
    assertThat(configs.of("other")).isEqualTo(before);
  }

  @Test
  void kafkasDefaultsCanBeRestoredForAGroupOrForAllGroups() {
    Map<String, String> kafkas =
        Map.of(
            "share.auto.offset.reset", "latest",
            "share.isolation.level", "read_uncommitted",
            "share.retry.backoff.ms", "0",
            "errors.deadletterqueue.topic.name", "");
    kafkas.forEach((name, value) -> cluster.alter(GROUP, set(name, value)));
    ShareGroupConfig ofGroup = configs.of("g").share();
    kafkas.forEach((name, value) ->
        cluster.alter(EffectiveConfigs.nodeDefault(), set("group." + name, value)));

    assertThat(ofGroup.autoOffsetReset()).isEqualTo(new OffsetReset.Latest());
    assertThat(ofGroup.isolationLevel()).isEqualTo(IsolationLevel.READ_UNCOMMITTED);
    assertThat(ofGroup.retryBackoffMs()).isZero();
    assertThat(ofGroup.deadLetters().topicOf("jobs")).isEmpty();
    assertThat(configs.of("other").share()).isEqualTo(ofGroup);
  }

  @Test
  void recordsAreCopiedToANamedTopicOnlyOnRequest() {
    cluster.alter(GROUP, set("errors.deadletterqueue.topic.name", "dlq.jobs"));
    assertThat(configs.of("g").share().deadLetters().copiesRecord()).isFalse();
    assertThat(configs.of("other").share().deadLetters().copiesRecord()).isTrue();
    assertThat(
            cluster
                .alter(
                    EffectiveConfigs.nodeDefault(),
                    set("group.errors.deadletterqueue.topic.name", "dlq.all"))
                .message())
        .contains("must be one of");
  }

  @Test
  void maximumBackoffMayBeBelowTheDefaultBackoff() {
    assertThat(cluster.alter(GROUP, set("share.retry.backoff.max.ms", "10")).error())
        .isEqualTo(Errors.NONE);
  }

  @Test
  void dynamicNodeSettingChangesTheDefault() {
    assertThat(configs.of("g").share().membership().assignmentIntervalMs()).isEqualTo(1000);
    cluster.alter(EffectiveConfigs.nodeDefault(), set("group.share.assignment.interval.ms", "7"));
    assertThat(configs.of("g").share().membership().assignmentIntervalMs()).isEqualTo(7);
  }

  @Test
  void heartbeatIntervalIsExplicitIfTheGroupOrTheNodeSetsIt() {
    EffectiveGroupConfig config =
        EffectiveGroupConfig.of(
            Map.of("consumer.heartbeat.interval.ms", "5000"),
            Map.of("group.share.heartbeat.interval.ms", "6000"));

    assertThat(config.consumer().membership().isHeartbeatIntervalExplicit()).isTrue();
    assertThat(config.share().membership())
        .isEqualTo(new MembershipConfig(45_000, 6000, true, 1000, 200));
    assertThat(config.streams().membership().isHeartbeatIntervalExplicit()).isFalse();
  }

  @Test
  void overrideIsClampedToBoundsThatWereNarrowedLater() {
    EffectiveGroupConfig config =
        EffectiveGroupConfig.of(
            Map.of("share.delivery.count.limit", "500"),
            Map.of("group.share.max.delivery.count.limit", "10"));

    assertThat(config.share().deliveryCountLimit()).isEqualTo(10);
  }

  @Test
  void contradictoryNodeSettingsAreRejected() {
    assertThatThrownBy(() ->
            ConfigDefinitions.validateFile(
                Map.of("group.coordinator.rebalance.protocols", "consumer")))
        .hasMessageContaining("classic protocol cannot be disabled");
    assertThatThrownBy(
            () -> ConfigDefinitions.validateFile(Map.of("group.share.session.timeout.ms", "5000")))
        .hasMessageContaining("greater than group.share.heartbeat.interval.ms");
    assertThatThrownBy(
            () -> ConfigDefinitions.validateFile(Map.of("group.share.max.session.timeout.ms", "9")))
        .hasMessageContaining("at most group.share.max.session.timeout.ms");
  }

  @Test
  void describesDefaultsAndHidesTheInternalEntry() {
    assertThat(EffectiveConfigs.describeGroup(cluster.image(), Map.of(), "g"))
        .extracting(config -> config.name() + "=" + config.value())
        .contains(
            "share.auto.offset.reset=earliest",
            "share.isolation.level=read_committed",
            "share.retry.backoff.ms=1000",
            "errors.deadletterqueue.topic.name=__dlq.{topic}",
            "share.delivery.count.limit=5",
            "streams.num.standby.replicas=0",
            "streams.assignor.name=sticky",
            "errors.deadletterqueue.copy.record.enable=true")
        .noneMatch(entry -> entry.contains("configured.by"));
  }
}
