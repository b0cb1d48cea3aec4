package io.milena.http.stream;

import io.milena.http.HttpNode;
import io.milena.http.group.GroupMembers;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.LongAdder;

/**
 * The state shared by all streams of a node.
 *
 * @param feeds provides the partitions to read
 * @param topics wakes streams whose topics change
 * @param members creates group members for streams
 * @param open the number of open streams
 * @param records the number of records sent
 */
record StreamContext(
    HttpNode node,
    Feeds feeds,
    TopicWatch topics,
    GroupMembers members,
    AtomicInteger open,
    LongAdder records) {}
