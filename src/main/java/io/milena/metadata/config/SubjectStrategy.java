package io.milena.metadata.config;

import java.util.Optional;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * What the subject of a key's or value's schema is named after, as Confluent's serializers have it.
 */
public enum SubjectStrategy {
  /** {@code orders-value}. */
  TOPIC_NAME("io.confluent.kafka.serializers.subject.TopicNameStrategy"),
  /** {@code shop.Order}. */
  RECORD_NAME("io.confluent.kafka.serializers.subject.RecordNameStrategy"),
  /** {@code orders-shop.Order}. */
  TOPIC_RECORD_NAME("io.confluent.kafka.serializers.subject.TopicRecordNameStrategy");

  private final String className;

  SubjectStrategy(String className) {
    this.className = className;
  }

  /** What settings call it. */
  public String className() {
    return className;
  }

  static Optional<SubjectStrategy> ofClass(String name) {
    return Stream.of(values()).filter(each -> each.className.equals(name.trim())).findFirst();
  }

  /**
   * The subject.
   *
   * @param recordName asked only where it counts
   */
  public String subject(String topic, boolean isKey, Supplier<String> recordName) {
    return switch (this) {
      case TOPIC_NAME -> topic + (isKey ? "-key" : "-value");
      case RECORD_NAME -> recordName.get();
      case TOPIC_RECORD_NAME -> topic + "-" + recordName.get();
    };
  }
}
