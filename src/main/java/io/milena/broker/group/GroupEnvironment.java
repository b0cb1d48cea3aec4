package io.milena.broker.group;

import io.milena.broker.coordinator.CoordinatorTask;
import io.milena.metadata.config.group.GroupConfigLookup;
import io.milena.metadata.image.MetadataImage;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiConsumer;
import java.util.function.BiPredicate;
import java.util.function.Function;
import java.util.function.Supplier;
import org.apache.kafka.common.TopicPartition;

/**
 * Everything outside a group that its state machine depends on.
 *
 * @param config the coordinator's settings, which are fixed while the node runs
 * @param metadata supplies the latest cluster metadata without blocking
 * @param groupConfigs supplies the current configuration of each group without blocking
 * @param tasks starts the tasks that groups request, and returns their results
 * @param events logs an event, given the subject of its rate limit and the message
 * @param keepsOffset returns whether an offset remains although its retention period has ended
 */
public record GroupEnvironment(
    GroupConfig config,
    Supplier<MetadataImage> metadata,
    GroupConfigLookup groupConfigs,
    Function<CoordinatorTask, CompletableFuture<?>> tasks,
    BiConsumer<String, String> events,
    BiPredicate<TopicPartition, CommittedOffset> keepsOffset) {}
