package io.milena.cli.acls;

import io.milena.cli.CliException;
import io.milena.cli.Connection;
import io.milena.cli.ExitCode;
import io.milena.cli.Failures;
import io.milena.cli.Output;
import io.milena.common.Principals;
import io.milena.metadata.image.security.Acl;
import io.milena.security.AclAuthorizer;
import io.milena.security.AclRules;
import io.milena.security.Explanation;
import io.milena.security.PluginAuthorizer;
import io.milena.security.UserWithGroups;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.common.acl.AclBinding;
import org.apache.kafka.common.acl.AclBindingFilter;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.ResourcePatternFilter;
import org.apache.kafka.common.security.auth.KafkaPrincipal;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** Explains why an operation is allowed or denied for a principal. */
@Command(
    name = "explain",
    mixinStandardHelpOptions = true,
    sortOptions = false,
    description = "Show which ACL allows or denies an operation, or which ACL is missing.",
    footerHeading = "%nExamples:%n",
    footer = {
      "  bin/milena acls explain --user ana --operation Write --topic orders",
      "  bin/milena acls explain --user ana --operation Read --topic orders --host 10.0.0.7",
      "  bin/milena acls explain --user oidc:ana --member-of analysts --operation Read --topic"
          + " orders"
    })
final class ExplainCommand implements Callable<Integer> {

  /** Matches only the ACLs for every host, or for all of IPv4. */
  private static final String NO_HOST = "0.0.0.0";

  @Mixin private RuleOptions rule = new RuleOptions();

  @Option(
      names = "--member-of",
      paramLabel = "GROUP",
      description = "A group in the user's OAuth token. Repeatable.")
  private List<String> groups = new ArrayList<>();

  @Mixin private Connection connection = new Connection();
  @Mixin private Output output = new Output();

  @Override
  public Integer call() {
    rule.requireAddress();
    var report = Output.array();
    try (Admin admin = connection.admin()) {
      Collection<AclBinding> acls =
          Failures.await(admin.describeAcls(AclBindingFilter.ANY).values(), "read the ACLs");
      AclRules rules = rules(admin, acls.stream().map(Acl::of).toList());
      for (Acl requested : rule.applicableRules(false, false)) {
        KafkaPrincipal principal =
            UserWithGroups.of(Principals.parse(requested.principal()), groups);
        Explanation explanation =
            Explanation.of(
                rules.decide(
                    principal,
                    InetAddress.ofLiteral(
                        requested.host().equals("*") ? NO_HOST : requested.host()),
                    requested.operation(),
                    requested.type(),
                    requested.name()),
                principal,
                requested.operation(),
                requested.type(),
                requested.name());
        if (requested.host().equals("*")) {
          ResourcePatternFilter resource =
              new ResourcePatternFilter(requested.type(), requested.name(), PatternType.MATCH);
          explanation =
              explanation.forUnknownHost(
                  principal, acls.stream().filter(acl -> resource.matches(acl.pattern())).toList());
        }
        String request = Explanation.describeRequest(requested);
        report
            .addObject()
            .put("request", request)
            .put("allowed", explanation.isAllowed())
            .put("reason", explanation.reason())
            .put("remedy", explanation.remedy().orElse(null));
        if (!output.isJson()) {
          output.line(
              "%s: %s because %s"
                  .formatted(
                      request,
                      explanation.isAllowed() ? "allowed" : "denied",
                      explanation.reason()));
          explanation.remedy().ifPresent(remedy -> output.line("  to allow it: " + remedy));
        }
      }
    }
    if (output.isJson()) {
      output.json(report);
    }
    return ExitCode.OK;
  }

  /**
   * Returns an evaluator for the ACLs that uses the authorizer settings of one of the cluster's
   * nodes.
   */
  private static AclRules rules(Admin admin, List<Acl> acls) {
    String node =
        Failures.await(admin.describeCluster().nodes(), "find a node").iterator().next().idString();
    ConfigResource resource = new ConfigResource(ConfigResource.Type.BROKER, node);
    Map<String, String> settings = new HashMap<>();
    Failures.await(
            admin.describeConfigs(List.of(resource)).values().get(resource),
            "read the settings of node " + node)
        .entries()
        .forEach(entry -> settings.put(entry.name(), entry.value()));
    String authorizer = settings.getOrDefault(PluginAuthorizer.CONFIG, "").strip();
    if (!AclAuthorizer.CLASS_NAMES.contains(authorizer)) {
      throw CliException.usage(
          "the custom authorizer %s decides, so the ACLs do not explain its decisions: use GET /acls/explain on a node's HTTP port"
              .formatted(authorizer));
    }
    return new AclRules(
        acls,
        AclRules.superUsers(settings.get("super.users")),
        Boolean.parseBoolean(settings.get("allow.everyone.if.no.acl.found")));
  }
}
