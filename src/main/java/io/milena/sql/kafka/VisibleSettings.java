package io.milena.sql.kafka;

import io.milena.common.RecordSettings;
import io.milena.network.peer.PrivateClient;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.message.DescribeConfigsRequestData;
import org.apache.kafka.common.message.DescribeConfigsResponseData;
import org.apache.kafka.common.message.DescribeConfigsResponseData.DescribeConfigsResult;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ByteBufferAccessor;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.protocol.MessageUtil;
import org.apache.kafka.common.requests.DescribeConfigsResponse.ConfigSource;

/**
 * Reads the {@link RecordSettings} of a topic for a user without DescribeConfigs. Kafka's admin
 * client cannot do that, because it always requests all settings.
 */
final class VisibleSettings {

  /**
   * The last version whose header is that of a private API, followed by a client ID. The request is
   * sent like one, because Milena's own codec needs a later kafka-clients than this process has.
   */
  private static final short VERSION = 3;

  private static final short NO_CLIENT_ID = -1;
  private static final int TIMEOUT_MS = (int) Cluster.TIMEOUT.toMillis();

  private VisibleSettings() {}

  /**
   * Returns the settings, or none if the user may not see them.
   *
   * @throws StatementException if none of the nodes can describe it
   */
  static Map<String, String> of(String topic, PrivateClient client, List<InetSocketAddress> nodes) {
    String failure = "no node is known";
    for (InetSocketAddress node : nodes) {
      try {
        DescribeConfigsResult result = request(topic, client, node);
        Errors error = Errors.forCode(result.errorCode());
        if (error == Errors.NONE || error == Errors.TOPIC_AUTHORIZATION_FAILED) {
          return settings(result);
        }
        failure = error.message();
      } catch (IOException e) {
        failure = e.toString();
      }
    }
    throw new StatementException("Cannot describe topic '%s': %s".formatted(topic, failure));
  }

  private static DescribeConfigsResult request(
      String topic, PrivateClient client, InetSocketAddress node) throws IOException {
    var resource =
        new DescribeConfigsRequestData.DescribeConfigsResource()
            .setResourceType(ConfigResource.Type.TOPIC.id())
            .setResourceName(topic)
            .setConfigurationKeys(RecordSettings.NAMES);
    var request = new DescribeConfigsRequestData().setResources(List.of(resource));
    ByteBuffer fields = MessageUtil.toByteBufferAccessor(request, VERSION).buffer();
    ByteBuffer body =
        ByteBuffer.allocate(Short.BYTES + fields.remaining()).putShort(NO_CLIENT_ID).put(fields);
    ByteBuffer response =
        client.call(node, ApiKeys.DESCRIBE_CONFIGS.id, VERSION, body.flip(), TIMEOUT_MS);
    return new DescribeConfigsResponseData(new ByteBufferAccessor(response), VERSION)
        .results()
        .getFirst();
  }

  private static Map<String, String> settings(DescribeConfigsResult result) {
    Map<String, String> settings = new HashMap<>();
    for (var each : result.configs()) {
      if (Cluster.isOwnSetting(
          each.name(), each.configSource() == ConfigSource.DEFAULT_CONFIG.id())) {
        settings.put(each.name(), each.value());
      }
    }
    return settings;
  }
}
