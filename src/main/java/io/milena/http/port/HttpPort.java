package io.milena.http.port;

import akka.NotUsed;
import akka.actor.typed.ActorSystem;
import akka.http.javadsl.Http;
import akka.http.javadsl.model.HttpRequest;
import akka.http.javadsl.model.HttpResponse;
import akka.http.javadsl.settings.ServerSettings;
import akka.stream.ActorAttributes;
import akka.stream.Materializer;
import akka.stream.SystemMaterializer;
import akka.stream.TLSProtocol.SslTlsInbound;
import akka.stream.TLSProtocol.SslTlsOutbound;
import akka.stream.javadsl.BidiFlow;
import akka.stream.javadsl.Flow;
import akka.stream.javadsl.TLSPlacebo;
import akka.util.ByteString;
import io.milena.broker.monitor.Finding;
import io.milena.broker.monitor.FindingsReport;
import io.milena.broker.peer.PeerCalls;
import io.milena.common.Durations;
import io.milena.common.budget.HeapPart;
import io.milena.common.threads.PoolSize;
import io.milena.http.Bodies;
import io.milena.http.Endpoint;
import io.milena.http.HttpFailure;
import io.milena.http.HttpNode;
import io.milena.http.HttpSettings;
import io.milena.http.KafkaApis;
import io.milena.http.OpenApi;
import io.milena.http.Partitions;
import io.milena.http.console.ConsoleEndpoints;
import io.milena.http.group.GroupMembers;
import io.milena.http.group.Groups;
import io.milena.http.live.LiveEndpoints;
import io.milena.http.live.ViewContext;
import io.milena.http.login.ConsoleSessions;
import io.milena.http.login.HostNames;
import io.milena.http.login.HttpAuthenticator;
import io.milena.http.login.LoginEndpoints;
import io.milena.http.login.UserEndpoints;
import io.milena.http.metrics.NodeMetrics;
import io.milena.http.peer.HttpAddresses;
import io.milena.http.produce.ProduceEndpoint;
import io.milena.http.produce.ProduceSocket;
import io.milena.http.produce.RecordProducer;
import io.milena.http.produce.Topics;
import io.milena.http.produce.Transactions;
import io.milena.http.records.RecordEndpoints;
import io.milena.http.rest.AclsV3;
import io.milena.http.rest.ClusterV3;
import io.milena.http.rest.ConfigsV3;
import io.milena.http.rest.GroupAdminV3;
import io.milena.http.rest.GroupsV3;
import io.milena.http.rest.LeadersV3;
import io.milena.http.rest.PartitionsV3;
import io.milena.http.rest.ReassignmentsV3;
import io.milena.http.rest.RecordsV3;
import io.milena.http.rest.TopicsV2;
import io.milena.http.rest.consumer.ConsumersV2;
import io.milena.http.schema.RecordDecoder;
import io.milena.http.schema.SchemaEndpoints;
import io.milena.http.segments.SegmentEndpoints;
import io.milena.http.stream.Feeds;
import io.milena.http.stream.RemoteFeeds;
import io.milena.http.stream.StreamEndpoints;
import io.milena.http.stream.ViewHub;
import io.milena.http.transport.HttpLoop;
import io.milena.http.transport.HttpSocket;
import io.milena.http.transport.ListeningSocket;
import io.milena.http.transport.SocketStage;
import io.milena.network.PeerLog;
import io.milena.schema.store.SchemaStore;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.apache.kafka.common.security.auth.KafkaPrincipal;
import org.jspecify.annotations.Nullable;
import scala.concurrent.ExecutionContextExecutor;

/**
 * The HTTP port of a node. It runs Akka HTTP over our own sockets so that segment files can be sent
 * with {@code transferTo}. docs/reference/http.md describes the endpoints.
 */
public final class HttpPort {

  /** A dedicated dispatcher, so that HTTP load does not delay other work. */
  private static final String DISPATCHER = "milena.http-dispatcher";

  /** A no-op TLS layer. The cast is safe because its output, SessionBytes, is an SslTlsInbound. */
  @SuppressWarnings("unchecked")
  private static final BidiFlow<SslTlsOutbound, ByteString, ByteString, SslTlsInbound, NotUsed>
      PLAIN =
          (BidiFlow<SslTlsOutbound, ByteString, ByteString, SslTlsInbound, NotUsed>)
              (BidiFlow<SslTlsOutbound, ByteString, ByteString, ?, NotUsed>)
                  TLSPlacebo.getInstance();

  private static final CompletableFuture<KafkaPrincipal> ANONYMOUS =
      CompletableFuture.completedFuture(KafkaPrincipal.ANONYMOUS);

  private final @Nullable HttpLoop loop;
  private final PeerCalls peers;
  private final List<Endpoint> endpoints;
  private final LiveEndpoints live;

  private HttpPort(
      @Nullable HttpLoop loop, PeerCalls peers, List<Endpoint> endpoints, LiveEndpoints live) {

    this.loop = loop;
    this.peers = peers;
    this.endpoints = endpoints;
    this.live = live;
  }

  /**
   * Starts serving on a listening socket. This is slow, as it loads Akka HTTP and all endpoints.
   *
   * @param listening null if HTTP is disabled, in which case only {@link #findings} is available
   */
  public static HttpPort open(
      ActorSystem<?> system,
      @Nullable ListeningSocket listening,
      HttpSettings settings,
      HttpNode node,
      List<? extends HttpExtension> extensions)
      throws IOException {
    Materializer materializer = SystemMaterializer.get(system).materializer();
    ExecutionContextExecutor executor =
        system.dispatchers().lookup(akka.actor.typed.DispatcherSelector.fromConfig(DISPATCHER));
    PeerCalls peers = new PeerCalls(node.metadata(), node.nodes());
    KafkaApis apis =
        new KafkaApis(
            node.identity().nodeId(),
            node.metadata(),
            peers,
            node.quotas(),
            node.apis(),
            executor,
            system.scheduler(),
            node.listener(),
            node.clock());
    Bodies bodies = new Bodies(node.memory().budget(HeapPart.HTTP_BODIES));
    Supplier<SchemaStore> schemas = node.schemas();
    Topics topics = new Topics(node);
    RecordProducer producer = new RecordProducer(node, apis);
    GroupMembers members = new GroupMembers(node.metadata(), system.scheduler(), executor);
    NodeMetrics metrics = new NodeMetrics(node, apis, new Groups(apis));
    Feeds feeds = new Feeds(node, new ViewHub(executor), new RemoteFeeds(apis, node.metadata()));
    RecordDecoder decoder = new RecordDecoder(schemas);
    StreamEndpoints streams = new StreamEndpoints(node, feeds, members, decoder, executor);
    Partitions partitions = new Partitions(node, new HttpAddresses(node.metadata(), node.nodes()));
    metrics.streams(streams::open, streams::records);
    List<Endpoint> endpoints = new ArrayList<>(HealthEndpoints.of(node));
    endpoints.addAll(metrics.endpoints());
    List<Endpoint> whenReady =
        new ArrayList<>(new SegmentEndpoints(partitions, node.clock()).endpoints());
    whenReady.addAll(streams.endpoints());
    RecordEndpoints records = new RecordEndpoints(node, feeds, bodies, decoder);
    whenReady.addAll(records.endpoints());
    HttpServices services =
        new HttpServices(node, apis, bodies, producer, feeds, records, decoder, metrics, executor);
    for (HttpExtension extension : extensions) {
      whenReady.addAll(extension.endpoints(services));
      extension.metrics(services).forEach(metrics::register);
    }
    LiveEndpoints live =
        new LiveEndpoints(
            node,
            view -> findings(extensions, view),
            () ->
                CompletableFuture.allOf(
                    extensions.stream()
                        .map(HttpExtension::refreshFindings)
                        .toArray(CompletableFuture[]::new)),
            topic ->
                extensions.stream()
                    .anyMatch(each -> each.isInternal(topic, node.metadata().image())));
    if (listening == null) {
      return new HttpPort(null, peers, List.of(), live);
    }
    whenReady.addAll(live.endpoints());
    whenReady.addAll(new ProduceEndpoint(bodies, topics, producer).endpoints());
    whenReady.addAll(new ProduceSocket(topics, producer, materializer).endpoints());
    whenReady.addAll(new Transactions(node, apis, bodies, topics, producer).endpoints());
    whenReady.addAll(new AclEndpoint(node).endpoints());

    whenReady.addAll(new UserEndpoints(node, bodies).endpoints());
    // Checked, unlike in the REST Proxy: a misspelled filter could delete everyone's ACLs.
    whenReady.addAll(new AclsV3(node, bodies).endpoints());
    // The endpoints added below are not checked, since the REST Proxy ignores unknown parameters.
    whenReady.replaceAll(QueryParameters::checked);
    whenReady.addAll(new ClusterEndpoint(node).endpoints());
    whenReady.addAll(new ClusterV3(node, bodies).endpoints());
    whenReady.addAll(new PartitionsV3(node).endpoints());
    whenReady.addAll(new LeadersV3(node).endpoints());
    whenReady.addAll(new ReassignmentsV3(node, bodies).endpoints());
    whenReady.addAll(new GroupAdminV3(node, bodies).endpoints());
    whenReady.addAll(new ConfigsV3(node, bodies).endpoints());
    whenReady.addAll(new GroupsV3(node).endpoints());
    whenReady.addAll(new RecordsV3(node, bodies, topics, producer).endpoints());
    whenReady.addAll(new TopicsV2(node, bodies, topics, producer).endpoints());
    whenReady.addAll(
        new ConsumersV2(node, members, bodies, feeds, system.scheduler(), executor).endpoints());
    whenReady.addAll(new SchemaEndpoints(schemas, bodies, node.clusterId()).endpoints());
    BooleanSupplier ready = onceReady(node);
    ConsoleSessions sessions =
        settings.oidc().isEnabled()
            ? new ConsoleSessions(settings.oidc(), node.secret(), node.metadata(), node.clock())
            : null;
    // A controller lacks the security settings for clients, so it must not forward their requests.
    if (!node.identity().isControllerOnly()) {
      endpoints.addAll(OpenApi.endpoints());
      endpoints.addAll(new ConsoleEndpoints(node, settings.isConsoleReadOnly()).endpoints());
      endpoints.addAll(new LoginEndpoints(sessions, bodies).endpoints());
      whenReady.forEach(endpoint -> endpoints.add(onceReady(endpoint, ready)));
    }
    PeerLog log =
        new PeerLog(
            node.clock(), tell -> apis.after(Durations.ofMillis(PeerLog.INTERVAL_MS), tell));
    HttpAuthenticator authenticator =
        new HttpAuthenticator(
            node.authenticator(),
            sessions,
            node.isAuthenticationRequired(),
            node.clock(),
            log,
            node.broker().failedAuthenticationCounter("HTTP"));
    Router router =
        new Router(
            endpoints,
            metrics,
            HostNames.of(settings, listening.address()),
            new Cors(settings.corsOrigins(), authenticator.isEnabled()),
            authenticator,
            node.authorizer(),
            apis,
            materializer);
    BidiFlow<HttpResponse, ByteString, ByteString, HttpRequest, NotUsed> layer = layer(system);
    HttpLoop loop =
        HttpLoop.on(
            listening,
            PoolSize.HTTP_SELECTORS.threads(),
            settings.tls(),
            log,
            settings.limits(),
            node.quotas(),
            node.memory().account(HeapPart.HTTP_CONNECTIONS),
            node.clock(),
            executor,
            socket -> serve(socket, authenticator, router, layer, materializer));
    metrics.connections(loop::connections, loop.traffic());
    loop.start();
    return new HttpPort(loop, peers, router.endpoints(), live);
  }

  private static List<Finding> findings(
      List<? extends HttpExtension> extensions, ViewContext view) {
    return extensions.stream().flatMap(each -> each.findings(view).stream()).toList();
  }

  /** Wraps an endpoint so that it returns 503 while logs are being recovered. */
  private static Endpoint onceReady(Endpoint endpoint, BooleanSupplier ready) {
    return new Endpoint(
        endpoint.method(),
        endpoint.pattern(),
        exchange -> {
          if (!ready.getAsBoolean()) {
            throw new HttpFailure(503, 503, "the node is starting: see GET /health/ready");
          }
          return endpoint.handler().handle(exchange);
        });
  }

  /** Caches readiness once it is reached, because each check counts the open logs. */
  private static BooleanSupplier onceReady(HttpNode node) {
    AtomicBoolean ready = new AtomicBoolean();
    return () -> {
      if (!ready.get() && node.readiness().get().ready()) {
        ready.set(true);
      }
      return ready.get();
    };
  }

  private static BidiFlow<HttpResponse, ByteString, ByteString, HttpRequest, NotUsed> layer(
      ActorSystem<?> system) {
    BidiFlow<HttpResponse, SslTlsOutbound, SslTlsInbound, HttpRequest, NotUsed> http =
        Http.get(system).serverLayer(ServerSettings.create(system.settings().config()));
    return http.atop(PLAIN);
  }

  private static void serve(
      HttpSocket socket,
      HttpAuthenticator authenticator,
      Router router,
      BidiFlow<HttpResponse, ByteString, ByteString, HttpRequest, NotUsed> layer,
      Materializer materializer) {
    HttpAuthenticator.ConnectionState authentication = authenticator.begin(socket);
    Flow.fromGraph(
            new RequestStage(
                request ->
                    Router.isOpen(request) || socket.isBeyondQuota()
                        ? ANONYMOUS
                        : authentication.of(request),
                (request, principal, connection) ->
                    router.handle(request, socket, principal, connection),
                (isStreaming, response) ->
                    isStreaming.takeOver(socket, response, DISPATCHER, materializer)))
        .join(layer)
        .join(Flow.fromGraph(new SocketStage(socket)))
        .withAttributes(ActorAttributes.dispatcher(DISPATCHER))
        .run(materializer);
  }

  /** Returns the endpoints, each as {@code METHOD /path}. */
  public List<String> served() {
    return endpoints.stream()
        .map(endpoint -> endpoint.method() + " " + endpoint.pattern())
        .toList();
  }

  /** Returns the findings of Diagnostics, after a second or more. */
  public CompletionStage<FindingsReport> findings() {
    return live.findings();
  }

  /** Stops listening and closes all connections. */
  public void stop() {
    if (loop != null) {
      loop.stop();
    }
    peers.close();
  }
}
