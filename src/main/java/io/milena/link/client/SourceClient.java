package io.milena.link.client;

import io.milena.common.budget.RecordLimits;
import io.milena.link.LinkSettings;
import io.milena.link.NotReadyException;
import io.milena.metadata.image.Link;
import java.io.IOException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.apache.kafka.clients.ApiVersions;
import org.apache.kafka.clients.BootstrapConfiguration;
import org.apache.kafka.clients.ClientUtils;
import org.apache.kafka.clients.ManualMetadataUpdater;
import org.apache.kafka.clients.MetadataRecoveryStrategy;
import org.apache.kafka.clients.NetworkClient;
import org.apache.kafka.clients.NetworkClientUtils;
import org.apache.kafka.clients.admin.AdminClientConfig;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.errors.AuthenticationException;
import org.apache.kafka.common.errors.DisconnectException;
import org.apache.kafka.common.errors.InvalidConfigurationException;
import org.apache.kafka.common.errors.RetriableException;
import org.apache.kafka.common.errors.UnsupportedVersionException;
import org.apache.kafka.common.memory.MemoryPool;
import org.apache.kafka.common.message.MetadataRequestData;
import org.apache.kafka.common.message.MetadataResponseData;
import org.apache.kafka.common.metrics.Metrics;
import org.apache.kafka.common.network.ChannelBuilder;
import org.apache.kafka.common.network.Selectable;
import org.apache.kafka.common.network.Selector;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.requests.AbstractRequest;
import org.apache.kafka.common.requests.AbstractResponse;
import org.apache.kafka.common.requests.MetadataRequest;
import org.apache.kafka.common.utils.Time;
import org.apache.kafka.common.utils.Utils;
import org.apache.kafka.common.utils.internals.LogContext;
import org.jspecify.annotations.Nullable;

/**
 * Connections to the source of a link, with one request in flight. One thread at a time may use
 * this class, except that any thread may call {@link #abort}.
 */
public final class SourceClient implements Brokers, AutoCloseable {

  private static final int CONNECT_TIMEOUT_MS = 10_000;
  private static final int REQUEST_TIMEOUT_MS = 30_000;
  private static final int LOGIN_INTERVAL_MS_MIN = 60_000;
  private static final int RESPONSE_BYTES_MAX =
      (int) Math.min(128 << 20, RecordLimits.MESSAGE_BYTES_MAX);

  private final Link link;
  private final Map<Integer, Node> addresses = new TreeMap<>();
  private final Metrics metrics = new Metrics();
  private final NetworkClient client;

  private final Contacts contacts = new Contacts();

  private List<Integer> live = List.of();
  private final long createdMs = Time.SYSTEM.hiResClockMs();
  private boolean hasFailed;

  /** Creates a client whose responses stay valid. It connects on first use. */
  public SourceClient(Link link) {
    this(link, MemoryPool.NONE);
  }

  /**
   * Creates a client that receives its responses in the buffers of a pool.
   *
   * @throws InvalidConfigurationException if a setting or a key store is invalid
   */
  public SourceClient(Link link, MemoryPool responses) {
    this.link = link;
    for (String address : link.source().split(",", -1)) {
      contacts.add(
          new Node(
              -2 - contacts.size(),
              Utils.getHost(address.strip()),
              Utils.getPort(address.strip())));
    }
    LogContext context = new LogContext("[" + link + "] ");
    ChannelBuilder channels;
    try {
      channels =
          ClientUtils.createChannelBuilder(
              new AdminClientConfig(withOwnLogin(link.clientSettings())), Time.SYSTEM, context);
    } catch (KafkaException invalid) {
      Throwable cause = invalid.getCause() instanceof KafkaException inner ? inner : invalid;
      throw new InvalidConfigurationException(
          "the client settings for the source are invalid: " + cause.getMessage(), invalid);
    }
    Selector selector =
        new Selector(
            RESPONSE_BYTES_MAX,
            Selector.NO_IDLE_TIMEOUT_MS,
            metrics,
            Time.SYSTEM,
            "link",
            Map.of(),
            false,
            false,
            channels,
            responses,
            context);
    // The kernel sizes the socket buffers, because a fixed size limits a distant source.
    client =
        new NetworkClient(
            selector,
            new ManualMetadataUpdater(),
            "milena-link-" + link.name(),
            1,
            0,
            0,
            Selectable.USE_DEFAULT_BUFFER_SIZE,
            Selectable.USE_DEFAULT_BUFFER_SIZE,
            REQUEST_TIMEOUT_MS,
            CONNECT_TIMEOUT_MS,
            CONNECT_TIMEOUT_MS,
            Time.SYSTEM,
            true,
            new ApiVersions(),
            context,
            MetadataRecoveryStrategy.NONE,
            BootstrapConfiguration.DISABLED,
            false);
  }

  /** Kafka shares a Kerberos login among the clients that have the same JAAS configuration. */
  private static Map<String, String> withOwnLogin(Map<String, String> settings) {
    Map<String, String> own = new HashMap<>(settings);
    if (LinkSettings.usesKerberos(settings)) {
      own.computeIfPresent(
          "sasl.jaas.config",
          (_, login) ->
              "%s linkClient=\"%s\";"
                  .formatted(login.substring(0, login.lastIndexOf(';')), Uuid.randomUuid()));
    }
    return own;
  }

  /**
   * Returns whether to replace this client, because its Kerberos ticket may have expired. Kafka
   * stops renewing a ticket if the KDC is unavailable at that time.
   */
  public boolean needsNewLogin() {
    return hasFailed
        && LinkSettings.usesKerberos(link.clientSettings())
        && Time.SYSTEM.hiResClockMs() - createdMs > LOGIN_INTERVAL_MS_MIN;
  }

  /**
   * Reads the metadata from any broker, and remembers the addresses of all.
   *
   * @param topics the names of the topics, or null for all
   */
  public SourceLayout layout(@Nullable List<String> topics) {
    MetadataRequestData request =
        new MetadataRequestData()
            .setAllowAutoTopicCreation(false)
            .setTopics(
                topics == null ? null : MetadataRequest.convertToMetadataRequestTopic(topics));
    for (int left = contacts.size(); ; left--) {
      try {
        return remember((MetadataResponseData) send(contacts.current(), request, 10, 11));
      } catch (RetriableException unreachable) {
        contacts.skip();
        if (left <= 1) {
          throw unreachable;
        }
      }
    }
  }

  private SourceLayout remember(MetadataResponseData response) {
    if (!link.sourceClusterId().isEmpty() && !link.sourceClusterId().equals(response.clusterId())) {
      throw new NotReadyException(
          "the source's address now belongs to the cluster %s instead of %s"
              .formatted(response.clusterId(), link.sourceClusterId()));
    }
    SourceLayout layout = new SourceLayout(response);
    if (layout.brokers().isEmpty()) {
      throw new NotReadyException("the source has no live broker");
    }
    layout.brokers().forEach(this::add);
    live = layout.brokers().stream().map(Node::id).toList();
    contacts.onResponse(live, Time.SYSTEM.hiResClockMs());
    return layout;
  }

  /** Adds or replaces the address of a broker. */
  public void add(Node broker) {
    addresses.put(broker.id(), broker);
    contacts.add(broker);
  }

  /** Returns the brokers of the last {@link #layout}. */
  @Override
  public List<Integer> ids() {
    return live;
  }

  @Override
  public <T extends ApiMessage> T call(
      int broker, ApiMessage request, int oldestVersion, int newestVersion, Class<T> responseType) {
    Node address = addresses.get(broker);
    if (address == null) {
      throw new NotReadyException("broker " + broker + " of the source is not available");
    }
    return responseType.cast(send(address, request, oldestVersion, newestVersion));
  }

  private ApiMessage send(Node broker, ApiMessage data, int oldestVersion, int newestVersion) {
    var builder =
        new AbstractRequest.Builder<RawRequest>(
            ApiKeys.forId(data.apiKey()), (short) oldestVersion, (short) newestVersion) {
          @Override
          public RawRequest build(short version) {
            return new RawRequest(data, version);
          }
        };
    try {
      if (!NetworkClientUtils.awaitReady(client, broker, Time.SYSTEM, CONNECT_TIMEOUT_MS)) {
        throw new IOException("the connection timed out");
      }
      return NetworkClientUtils.sendAndReceive(
              client,
              client.newClientRequest(broker.idString(), builder, Time.SYSTEM.milliseconds(), true),
              Time.SYSTEM)
          .responseBody()
          .data();
    } catch (IOException failure) {
      hasFailed = true;
      throw new NotReadyException(
          "the source does not respond at %s:%d: check that it is running, and its security.protocol"
              .formatted(broker.host(), broker.port()),
          failure);
    } catch (AuthenticationException rejected) {
      hasFailed = true;
      throw new InvalidConfigurationException(
          "cannot authenticate with the source: " + rejected.getMessage(), rejected);
    } catch (DisconnectException aborted) {
      throw new NotReadyException("the source did not respond in time", aborted);
    } catch (UnsupportedVersionException old) {
      throw new UnsupportedVersionException(
          "the source must be Kafka 2.8 or later: " + old.getMessage(), old);
    }
  }

  /** Fails the request in flight and all later ones. */
  public void abort() {
    client.initiateClose();
  }

  @Override
  public void close() {
    client.close();
    metrics.close();
  }

  private static final class RawRequest extends AbstractRequest {
    private final ApiMessage data;

    RawRequest(ApiMessage data, short version) {
      super(ApiKeys.forId(data.apiKey()), version);
      this.data = data;
    }

    @Override
    public ApiMessage data() {
      return data;
    }

    @Override
    public AbstractResponse getErrorResponse(int throttleTimeMs, Throwable failure) {
      throw new UnsupportedOperationException("only a server creates responses");
    }
  }
}
