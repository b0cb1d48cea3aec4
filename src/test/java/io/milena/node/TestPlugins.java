package io.milena.node;

import java.nio.charset.StandardCharsets;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import javax.security.auth.callback.Callback;
import javax.security.auth.callback.NameCallback;
import javax.security.auth.login.AppConfigurationEntry;
import org.apache.kafka.common.Endpoint;
import org.apache.kafka.common.acl.AclBinding;
import org.apache.kafka.common.acl.AclBindingFilter;
import org.apache.kafka.common.errors.PolicyViolationException;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.security.auth.AuthenticateCallbackHandler;
import org.apache.kafka.common.security.auth.AuthenticationContext;
import org.apache.kafka.common.security.auth.KafkaPrincipal;
import org.apache.kafka.common.security.auth.KafkaPrincipalBuilder;
import org.apache.kafka.common.security.auth.SaslAuthenticationContext;
import org.apache.kafka.common.security.plain.PlainAuthenticateCallback;
import org.apache.kafka.server.authorizer.AclCreateResult;
import org.apache.kafka.server.authorizer.AclDeleteResult;
import org.apache.kafka.server.authorizer.Action;
import org.apache.kafka.server.authorizer.AuthorizableRequestContext;
import org.apache.kafka.server.authorizer.AuthorizationResult;
import org.apache.kafka.server.authorizer.Authorizer;
import org.apache.kafka.server.authorizer.AuthorizerServerInfo;
import org.apache.kafka.server.policy.AlterConfigPolicy;

/** Implementations of Kafka's server-side plugin interfaces, as a user would write them. */
public final class TestPlugins {

  private TestPlugins() {}

  /** Accepts the user name followed by the JAAS option {@code suffix} as the password. */
  public static final class SuffixPasswords implements AuthenticateCallbackHandler {
    private String suffix = "";

    @Override
    public void configure(
        Map<String, ?> configs, String mechanism, List<AppConfigurationEntry> jaas) {
      suffix = (String) jaas.getFirst().getOptions().get("suffix");
    }

    @Override
    public void handle(Callback[] callbacks) {
      String user = ((NameCallback) callbacks[0]).getDefaultName();
      if (user.equals("crash")) {
        throw new NoClassDefFoundError("com/example/Ldap");
      }
      PlainAuthenticateCallback claim = (PlainAuthenticateCallback) callbacks[1];
      claim.authenticated(new String(claim.password()).equals(user + suffix));
    }

    @Override
    public void close() {}
  }

  /** A principal with an attribute that its name does not contain. */
  static final class TeamPrincipal extends KafkaPrincipal {
    final String team;

    TeamPrincipal(String name, String team) {
      super(USER_TYPE, name);
      this.team = team;
    }
  }

  /**
   * Maps {@code name@team} to a {@link TeamPrincipal}, and clients without SASL to {@code guest}.
   */
  public static final class TeamBuilder implements KafkaPrincipalBuilder {
    @Override
    public KafkaPrincipal build(AuthenticationContext context) {
      return parse(
          context instanceof SaslAuthenticationContext sasl
              ? sasl.server().getAuthorizationID()
              : "guest@none");
    }

    private static KafkaPrincipal parse(String text) {
      String[] parts = text.split("@", 2);
      return new TeamPrincipal(parts[0], parts[1]);
    }

    @Override
    public byte[] serialize(KafkaPrincipal principal) {
      return (principal.getName() + "@" + ((TeamPrincipal) principal).team)
          .getBytes(StandardCharsets.UTF_8);
    }

    @Override
    public KafkaPrincipal deserialize(byte[] bytes) {
      return parse(new String(bytes, StandardCharsets.UTF_8));
    }
  }

  /** Allows everything to the team {@code ops}, and to other teams the topics with their prefix. */
  public static final class TeamAuthorizer implements Authorizer {
    /** Node, listener, user and API of every decision. */
    static final Set<String> SEEN = ConcurrentHashMap.newKeySet();

    static final Set<AclBinding> ACLS = ConcurrentHashMap.newKeySet();
    static final AtomicInteger OPEN = new AtomicInteger();

    private String trustedListener = "";
    private volatile int nodeId = -1;

    @Override
    public void configure(Map<String, ?> configs) {
      trustedListener = (String) configs.get("team.trusted.listener");
      OPEN.incrementAndGet();
    }

    @Override
    public Map<Endpoint, CompletionStage<Void>> start(AuthorizerServerInfo server) {
      nodeId = server.brokerId();
      return Map.of(server.interBrokerEndpoint(), CompletableFuture.completedStage(null));
    }

    @Override
    public List<AuthorizationResult> authorize(
        AuthorizableRequestContext context, List<Action> actions) {
      SEEN.add(
          "%d %s %s %s"
              .formatted(
                  nodeId,
                  context.listenerName(),
                  context.principal().getName(),
                  ApiKeys.forId(context.requestType())));
      return actions.stream()
          .map(action ->
              isAllowed(context, action.resourcePattern().name())
                  ? AuthorizationResult.ALLOWED
                  : AuthorizationResult.DENIED)
          .toList();
    }

    private boolean isAllowed(AuthorizableRequestContext context, String resource) {
      if (resource.endsWith("crash")) {
        throw new IllegalStateException("a defect of the plugin");
      }
      return context.listenerName().equals(trustedListener)
          || (context.principal() instanceof TeamPrincipal member
              && (member.team.equals("ops") || resource.startsWith(member.team)));
    }

    @Override
    public List<CompletionStage<AclCreateResult>> createAcls(
        AuthorizableRequestContext context, List<AclBinding> acls) {
      ACLS.addAll(acls);
      return Collections.nCopies(
          acls.size(), CompletableFuture.completedStage(AclCreateResult.SUCCESS));
    }

    @Override
    public List<CompletionStage<AclDeleteResult>> deleteAcls(
        AuthorizableRequestContext context, List<AclBindingFilter> filters) {
      return filters.stream()
          .map(filter ->
              CompletableFuture.completedStage(
                  new AclDeleteResult(
                      acls(filter).stream()
                          .filter(ACLS::remove)
                          .map(AclDeleteResult.AclBindingDeleteResult::new)
                          .toList())))
          .toList();
    }

    @Override
    public List<AclBinding> acls(AclBindingFilter filter) {
      return ACLS.stream().filter(filter::matches).toList();
    }

    @Override
    public void close() {
      OPEN.decrementAndGet();
    }
  }

  /** Forbids unlimited retention, the deletion of a retention, and combined cleanup policies. */
  public static final class RetentionPolicy implements AlterConfigPolicy {
    @Override
    public void configure(Map<String, ?> configs) {}

    @Override
    public void validate(RequestMetadata request) {
      Map<String, String> configs = request.configs();
      if (configs.containsKey("retention.ms")
          && Objects.requireNonNullElse(configs.get("retention.ms"), "-1").equals("-1")) {
        throw new PolicyViolationException("retention must be limited");
      }
      if (configs.getOrDefault("cleanup.policy", "").contains(",")) {
        throw new PolicyViolationException("choose one cleanup policy");
      }
    }

    @Override
    public void close() {}
  }
}
