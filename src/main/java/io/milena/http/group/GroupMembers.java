package io.milena.http.group;

import akka.actor.typed.Scheduler;
import io.milena.http.KafkaApis;
import io.milena.metadata.command.MetadataService;
import java.util.List;
import java.util.function.Supplier;
import scala.concurrent.ExecutionContextExecutor;

/** A factory for group members. */
public final class GroupMembers {

  private final MetadataService metadata;
  private final Scheduler scheduler;
  private final ExecutionContextExecutor executor;

  public GroupMembers(
      MetadataService metadata, Scheduler scheduler, ExecutionContextExecutor executor) {
    this.metadata = metadata;
    this.scheduler = scheduler;
    this.executor = executor;
  }

  /**
   * Creates a member that has not joined yet.
   *
   * @param apis the Kafka APIs, called as the consumer's principal
   * @param sessionTimeoutMs the session timeout, which must be within the coordinator's limits
   * @param topics supplies the subscription before each join
   */
  public GroupMember member(
      KafkaApis apis,
      String group,
      int sessionTimeoutMs,
      Supplier<List<String>> topics,
      GroupMember.Listener listener) {
    return new GroupMember(
        group, sessionTimeoutMs, topics, apis, metadata, scheduler, executor, listener);
  }
}
