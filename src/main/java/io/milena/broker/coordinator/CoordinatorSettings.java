package io.milena.broker.coordinator;

import java.util.Map;

/**
 * The settings that the coordinator actors need for one type of coordinator.
 *
 * @param topic the name of the internal topic
 * @param partitions the number of partitions that the topic is created with
 * @param replicationFactor the desired replication factor, which is capped at the number of nodes
 * @param topicConfigs the configs that the topic is created with
 * @param writeTimeoutMs how long a write may wait for the in-sync replicas
 * @param expiryIntervalMs the interval between checks for expired state
 */
public record CoordinatorSettings(
    String topic,
    int partitions,
    int replicationFactor,
    Map<String, String> topicConfigs,
    int writeTimeoutMs,
    long expiryIntervalMs) {}
