package kafka.server;

import java.io.IOException;
import java.time.Duration;
import kafka.network.SocketServer;
import org.apache.kafka.common.internals.Plugin;
import org.apache.kafka.common.metrics.Metrics;
import org.apache.kafka.common.network.ListenerName;
import org.apache.kafka.common.security.token.delegation.internals.DelegationTokenCache;
import org.apache.kafka.coordinator.group.GroupCoordinator;
import org.apache.kafka.metadata.BrokerState;
import org.apache.kafka.metadata.MetadataCache;
import org.apache.kafka.security.CredentialProvider;
import org.apache.kafka.server.authorizer.Authorizer;
import org.apache.kafka.server.quota.QuotaFactory;
import org.apache.kafka.storage.internals.log.LogManager;
import scala.Option;

/**
 * Replaces Kafka's interface with the part that its tests use to start, find and await brokers. A
 * call of any other method fails with a NoSuchMethodError, which marks the test as internal.
 */
public interface KafkaBroker {
  void startup() throws Exception;

  void shutdown() throws IOException;

  default void shutdown(Duration timeout) throws IOException {
    shutdown();
  }

  default void awaitShutdown() {}

  boolean isShutdown();

  /** Kafka's broker also stays in SHUTTING_DOWN after it has stopped. */
  default BrokerState brokerState() {
    return isShutdown() ? BrokerState.SHUTTING_DOWN : BrokerState.RUNNING;
  }

  KafkaConfig config();

  String clusterId();

  int boundPort(ListenerName listener);

  SocketServer socketServer();

  MetadataCache metadataCache();

  Option<Plugin<Authorizer>> authorizerPlugin();

  KafkaApis dataPlaneRequestProcessor();

  GroupCoordinator groupCoordinator();

  CredentialProvider credentialProvider() throws Exception;

  DelegationTokenCache tokenCache();

  QuotaFactory.QuotaManagers quotaManagers();

  Metrics metrics();

  LogManager logManager();

  ReplicaManager replicaManager();
}
