package io.milena.metadata.config.group;

import io.milena.metadata.config.GroupConfigDefinitions;
import io.milena.metadata.config.OffsetReset;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import org.apache.kafka.common.IsolationLevel;
import org.jspecify.annotations.Nullable;

/** Converts the settings of a group and its node to the typed views. */
final class GroupConfigValues {

  private final Map<String, String> overrides;
  private final Map<String, String> nodeSettings;
  private final Map<String, @Nullable Object> values;

  GroupConfigValues(Map<String, String> overrides, Map<String, String> nodeSettings) {
    this.overrides = overrides;
    this.nodeSettings = nodeSettings;
    this.values = GroupConfigDefinitions.resolve(overrides, nodeSettings);
  }

  ConsumerGroupConfig consumer() {
    return new ConsumerGroupConfig(
        membership("consumer"),
        list("group.consumer.assignors"),
        MigrationPolicy.valueOf(upperCase("group.consumer.migration.policy")));
  }

  ShareGroupConfig share() {
    return new ShareGroupConfig(
        membership("share"),
        OffsetReset.parse(string("share.auto.offset.reset")),
        IsolationLevel.valueOf(upperCase("share.isolation.level")),
        (int) value("share.record.lock.duration.ms"),
        (int) value("share.delivery.count.limit"),
        (int) value("share.partition.max.record.locks"),
        (boolean) value("share.renew.acknowledge.enable"),
        (int) value("share.max.records.per.fetch"),
        (long) value("share.retry.backoff.ms"),
        (long) value("share.retry.backoff.max.ms"),
        (boolean) value("share.delay.enable"),
        (long) value("share.delay.max.ms"),
        (boolean) value("share.expiry.enable"),
        string(GroupConfigDefinitions.SHARE_ORDER).equals("key"),
        string("share.order.on.failure").equals("block"),
        string(GroupConfigDefinitions.SHARE_FILTER),
        new DeadLetterConfig(
            string(GroupConfigDefinitions.DLQ_TOPIC),
            (boolean) value(GroupConfigDefinitions.DLQ_COPY_RECORD),
            (boolean) value(GroupConfigDefinitions.DLQ_AUTO_CREATE),
            string(GroupConfigDefinitions.DLQ_CONFIGURED_BY)));
  }

  StreamsGroupConfig streams() {
    return new StreamsGroupConfig(
        membership("streams"),
        string("streams.assignor.name"),
        (int) value("streams.num.standby.replicas"),
        (int) value("streams.initial.rebalance.delay.ms"),
        list("streams.rack.aware.assignment.tags"),
        (int) value("streams.task.offset.interval.ms"),
        (long) value("streams.acceptable.recovery.lag"));
  }

  private MembershipConfig membership(String kind) {
    String interval = kind + ".heartbeat.interval.ms";
    return new MembershipConfig(
        (int) value(kind + ".session.timeout.ms"),
        (int) value(interval),
        overrides.containsKey(interval) || nodeSettings.containsKey("group." + interval),
        (int) value(kind + ".assignment.interval.ms"),
        (int) value("group." + kind + ".max.size"));
  }

  private Object value(String name) {
    return Objects.requireNonNull(values.get(name), name);
  }

  private String string(String name) {
    return (String) value(name);
  }

  private String upperCase(String name) {
    return string(name).toUpperCase(Locale.ROOT);
  }

  private List<String> list(String name) {
    return ((List<?>) value(name)).stream().map(String.class::cast).toList();
  }
}
