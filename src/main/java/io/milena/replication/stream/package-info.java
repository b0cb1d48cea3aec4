/**
 * The rules by which a leader streams records to a follower, and their messages.
 *
 * <p>A follower opens a <em>stream</em> at the end of its log. After each response, the leader
 * predicts the follower's next position, and responds to it without waiting for a request. The
 * follower applies a response only if its log is at the position that the response was made for. A
 * wrong prediction therefore wastes bytes, but cannot change a log. Only the positions that the
 * follower reports count for the high watermark.
 *
 * <p>{@link io.milena.replication.stream.LeaderStream} and {@link
 * io.milena.replication.stream.FollowerStream} are the two ends of a stream. They use no I/O, clock
 * or thread.
 */
@NullMarked
package io.milena.replication.stream;

import org.jspecify.annotations.NullMarked;
