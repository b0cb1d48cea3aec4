package io.milena.cli.acls;

import io.milena.cli.BulkOperation;
import io.milena.cli.CliException;
import io.milena.cli.Connection;
import io.milena.cli.Failures;
import io.milena.cli.Output;
import io.milena.metadata.image.security.Acl;
import io.milena.security.Explanation;
import java.util.List;
import java.util.concurrent.Callable;
import org.apache.kafka.clients.admin.Admin;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** Adds ACLs. */
@Command(
    name = "add",
    mixinStandardHelpOptions = true,
    sortOptions = false,
    description = {
      "Add ACLs that allow or deny operations.",
      "Each resource gets those of the operations that apply to it. A deny ACL overrides all allow"
          + " ACLs. Allowing Read, Write, Delete or Alter also allows Describe."
    },
    footerHeading = "%nExamples:%n",
    footer = {
      "  bin/milena acls add --user ana --operation Read --topic orders --group billing",
      "  bin/milena acls add --user ana --operation Write --topic ana. --prefix",
      "  bin/milena acls add --principal Group:analysts --operation Read --topic orders",
      "  bin/milena acls add --user '*' --operation All --topic secrets --deny"
    })
final class AddCommand implements Callable<Integer> {

  @Mixin private RuleOptions rule = new RuleOptions();

  @Option(names = "--prefix", description = "Treat the resource names as prefixes.")
  private boolean isPrefix;

  @Option(names = "--deny", description = "Deny the operations instead of allowing them.")
  private boolean isDenied;

  @Mixin private Connection connection = new Connection();
  @Mixin private Output output = new Output();

  @Override
  public Integer call() {
    rule.requireAddressOrNetwork();
    List<Acl> rules = rule.applicableRules(isPrefix, isDenied);
    BulkOperation several = new BulkOperation(output, "rule");
    try (Admin admin = connection.admin()) {
      var added = admin.createAcls(rules.stream().map(Acl::toBinding).toList()).values();
      for (Acl each : rules) {
        String name = Explanation.describe(each);
        try {
          Failures.await(added.get(each.toBinding()), "add the ACL that " + name);
          several.done(name, "added");
        } catch (CliException e) {
          several.failed(name, e);
        }
      }
    }
    return several.finish();
  }
}
