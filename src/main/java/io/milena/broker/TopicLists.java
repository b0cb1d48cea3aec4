package io.milena.broker;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.BinaryOperator;
import java.util.function.Function;

/**
 * Utilities for the per-topic lists of partitions that most messages contain. Clients use only the
 * last entry for a topic, so each topic must appear only once in a response.
 */
public final class TopicLists {

  private TopicLists() {}

  /**
   * Merges duplicate topic entries, preserving the order of first occurrence.
   *
   * @param key returns the name or ID that identifies an entry's topic
   * @param merge returns an entry with the partitions of both arguments
   */
  public static <T> List<T> once(List<T> topics, Function<T, Object> key, BinaryOperator<T> merge) {
    if (topics.size() < 2) {
      return topics;
    }
    Map<Object, T> merged = LinkedHashMap.newLinkedHashMap(topics.size());
    topics.forEach(topic -> merged.merge(key.apply(topic), topic, merge));
    return merged.size() == topics.size() ? topics : new ArrayList<>(merged.values());
  }

  /** Returns the concatenation of two lists. */
  public static <P> List<P> concat(List<P> first, List<P> second) {
    List<P> all = new ArrayList<>(first.size() + second.size());
    all.addAll(first);
    all.addAll(second);
    return all;
  }
}
