package io.milena.cli.acls;

import io.milena.cli.Connection;
import io.milena.cli.ExitCode;
import io.milena.cli.Failures;
import io.milena.cli.Output;
import io.milena.cli.Table;
import io.milena.metadata.image.security.Acl;
import io.milena.security.Explanation;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.Callable;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.common.acl.AccessControlEntryFilter;
import org.apache.kafka.common.acl.AclBindingFilter;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.ResourcePatternFilter;
import org.apache.kafka.common.resource.ResourceType;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** Lists ACLs. */
@Command(
    name = "list",
    mixinStandardHelpOptions = true,
    sortOptions = false,
    description = "List ACLs, optionally filtered by user or topic.",
    footerHeading = "%nExamples:%n",
    footer = {
      "  bin/milena acls list",
      "  bin/milena acls list --topic orders          # includes prefix and wildcard ACLs"
    })
final class ListCommand implements Callable<Integer> {

  @Option(
      names = {"-u", "--user", "--principal"},
      paramLabel = "NAME",
      description = "Only the ACLs of this user, or of Group:NAME.")
  private @Nullable String user;

  @Option(
      names = {"-t", "--topic"},
      paramLabel = "TOPIC",
      description = "Only ACLs that apply to this topic.")
  private @Nullable String topic;

  @Mixin private Connection connection = new Connection();
  @Mixin private Output output = new Output();

  @Override
  public Integer call() {
    AclBindingFilter filter =
        new AclBindingFilter(
            topic == null
                ? ResourcePatternFilter.ANY
                : new ResourcePatternFilter(ResourceType.TOPIC, topic, PatternType.MATCH),
            new AccessControlEntryFilter(
                user == null ? null : RuleOptions.principal(user),
                null,
                AclOperation.ANY,
                AclPermissionType.ANY));
    try (Admin admin = connection.admin()) {
      List<Acl> rules =
          Failures.await(admin.describeAcls(filter).values(), "list the ACLs").stream()
              .map(Acl::of)
              .sorted(
                  Comparator.comparing(Acl::principal)
                      .thenComparing(Acl::type)
                      .thenComparing(Acl::name)
                      .thenComparing(Acl::operation))
              .toList();
      Table table =
          new Table("PRINCIPAL", "PERMISSION", "OPERATION", "RESOURCE", "NAME", "PATTERN", "HOST");
      var report = Output.array();
      for (Acl rule : rules) {
        boolean isPrefix = rule.pattern() == PatternType.PREFIXED;
        table.row(
            rule.principal(),
            rule.permission() == AclPermissionType.ALLOW ? "Allow" : "Deny",
            Explanation.title(rule.operation()),
            rule.type().toString().toLowerCase(Locale.ROOT),
            rule.name(),
            rule.pattern().toString().toLowerCase(Locale.ROOT),
            rule.host());
        report
            .addObject()
            .put("principal", rule.principal())
            .put("permission", rule.permission().toString())
            .put("operation", rule.operation().toString())
            .put("resource", rule.type().toString())
            .put("name", rule.name())
            .put("prefix", isPrefix)
            .put("host", rule.host());
      }
      if (table.isEmpty() && !output.isJson()) {
        output.note("no ACLs");
      } else {
        output.either(table, report);
      }
      return ExitCode.OK;
    }
  }
}
