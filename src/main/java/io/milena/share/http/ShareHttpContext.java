package io.milena.share.http;

import io.milena.http.Exchange;
import io.milena.http.HttpFailure;
import io.milena.http.HttpNode;
import io.milena.metadata.image.TopicImage;
import io.milena.share.relay.ShareRelayApi;
import java.util.concurrent.Executor;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.resource.ResourceType;
import org.jspecify.annotations.Nullable;

/**
 * The services that the requests of workers share.
 *
 * @param executor continues a request after a wait
 */
record ShareHttpContext(
    HttpNode node, ShareRelayApi relay, WaitingTakes waiting, Executor executor) {

  /** The longest timeout of a request. It is below the default idle timeout of a connection. */
  static final long TIMEOUT_MS_MAX = 60_000;

  /**
   * Checks the permissions that a share consumer needs, and returns the topic, or null if it does
   * not exist.
   */
  @Nullable TopicImage readable(Exchange exchange, String group, String topic) {
    exchange.client().require(AclOperation.READ, ResourceType.GROUP, group);
    exchange.client().require(AclOperation.READ, ResourceType.TOPIC, topic);
    return node.metadata().image().topic(topic);
  }

  static HttpFailure noTopic(String name) {
    return HttpFailure.of(Errors.UNKNOWN_TOPIC_OR_PARTITION, "there is no topic " + name);
  }

  /** Returns a query parameter, or fails with 400 if it is missing. */
  static String required(Exchange exchange, String name) {
    return exchange
        .query(name)
        .filter(value -> !value.isBlank())
        .orElseThrow(() -> HttpFailure.badRequest("the query parameter " + name + " is missing"));
  }
}
