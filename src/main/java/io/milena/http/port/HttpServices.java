package io.milena.http.port;

import io.milena.http.Bodies;
import io.milena.http.HttpNode;
import io.milena.http.KafkaApis;
import io.milena.http.metrics.NodeMetrics;
import io.milena.http.produce.RecordProducer;
import io.milena.http.records.RecordEndpoints;
import io.milena.http.schema.RecordDecoder;
import io.milena.http.stream.Feeds;
import java.util.concurrent.Executor;

/**
 * The parts of the HTTP port that an {@link HttpExtension} can use.
 *
 * @param apis calls Kafka APIs and sets timers. To act for a client, use those of its exchange
 * @param bodies reads request bodies within the port's memory limit
 * @param feeds reads partitions, wherever they are led
 * @param records reads ranges of records within the budget of searches
 * @param executor continues a request after a wait; its tasks must not block
 */
public record HttpServices(
    HttpNode node,
    KafkaApis apis,
    Bodies bodies,
    RecordProducer producer,
    Feeds feeds,
    RecordEndpoints records,
    RecordDecoder decoder,
    NodeMetrics metrics,
    Executor executor) {}
