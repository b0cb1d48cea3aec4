package io.milena.metadata.config;

import java.util.Optional;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * The strategies by which Confluent's serializers derive the subject name of a key or value schema.
 */
public enum SubjectStrategy {
  /** Uses the topic name, as in {@code orders-value}. */
  TOPIC_NAME("io.confluent.kafka.serializers.subject.TopicNameStrategy"),
  /** Uses the record name, as in {@code shop.Order}. */
  RECORD_NAME("io.confluent.kafka.serializers.subject.RecordNameStrategy"),
  /** Uses both names, as in {@code orders-shop.Order}. */
  TOPIC_RECORD_NAME("io.confluent.kafka.serializers.subject.TopicRecordNameStrategy");

  private final String className;

  SubjectStrategy(String className) {
    this.className = className;
  }

  /** Returns the class name that selects this strategy in a configuration. */
  public String className() {
    return className;
  }

  static Optional<SubjectStrategy> ofClass(String name) {
    return Stream.of(values()).filter(each -> each.className.equals(name.trim())).findFirst();
  }

  /**
   * Returns the subject name.
   *
   * @param recordName called only if the strategy uses the record name
   */
  public String subject(String topic, boolean isKey, Supplier<String> recordName) {
    return switch (this) {
      case TOPIC_NAME -> topic + (isKey ? "-key" : "-value");
      case RECORD_NAME -> recordName.get();
      case TOPIC_RECORD_NAME -> topic + "-" + recordName.get();
    };
  }
}
