package io.milena.apply;

import io.milena.apply.plan.Actual;
import io.milena.apply.plan.Change;
import io.milena.apply.plan.Declared;
import io.milena.apply.plan.Kind;
import io.milena.apply.plan.Plan;
import io.milena.apply.plan.Planner;
import io.milena.cli.Connection;
import io.milena.connect.cli.local.GroupOption;
import java.util.HashSet;
import java.util.Set;
import org.apache.kafka.clients.admin.Admin;
import org.jspecify.annotations.Nullable;

/**
 * Reads those parts of a cluster that a directory needs, and combines the plans of all kinds.
 *
 * @param queries the SQL, or null if the directory has none
 */
record Comparison(
    Directory directory,
    Connection connection,
    Admin admin,
    GroupOption group,
    @Nullable Queries queries) {

  Pipelines pipelines() {
    return new Pipelines(group, connection, directory.pipelines());
  }

  Plan plan(boolean prunes, boolean setsPasswords) {
    Declared declared = directory.declared();
    Set<Kind> kinds = declared.kinds();
    ClusterReader cluster = new ClusterReader(connection, admin);
    boolean prunesData = prunes && (kinds.contains(Kind.TOPIC) || kinds.contains(Kind.SCHEMA));
    boolean prunesAccess = prunes && (kinds.contains(Kind.USER) || kinds.contains(Kind.ACL));
    cluster.topics(declared.topics()::containsKey);
    if (kinds.contains(Kind.SCHEMA)) {
      Set<String> named = new HashSet<>(declared.schemas().keySet());
      declared
          .schemas()
          .values()
          .forEach(
              schema -> schema.content().references().forEach(each -> named.add(each.subject())));
      cluster.subjects(subject -> prunes || named.contains(subject), declared.schemas());
    }
    if (kinds.contains(Kind.USER)) {
      cluster.users();
    }
    boolean hasAuthorizer = (kinds.contains(Kind.ACL) || prunesAccess) && cluster.acls();
    if (kinds.contains(Kind.QUOTA)) {
      cluster.quotas();
    }
    if (kinds.contains(Kind.GROUP) || prunesData) {
      cluster.groups(declared.groups().keySet());
    }
    if (prunesAccess) {
      cluster.caller();
    }
    if (prunesData) {
      readUses(cluster);
    }
    boolean isOpen = hasAuthorizer && cluster.isOpenWithoutAcls();
    Plan plan =
        Planner.plan(declared, cluster.actual, new Planner.Options(prunes, setsPasswords, isOpen));
    if (!hasAuthorizer && !declared.acls().isEmpty()) {
      plan.errors()
          .add(
              declared.acls().values().iterator().next()
                  + ": the cluster has no authorizer, so it cannot enforce ACLs: secure it, or"
                  + " remove them");
    }
    if (!setsPasswords) {
      notePasswords(cluster.actual, plan);
    }
    if (!directory.pipelines().isEmpty()
        || (prunes
            && kinds.contains(Kind.PIPELINE)
            && Pipelines.groups(cluster.actual).contains(group.group()))) {
      pipelines().plan(plan, prunes);
    }
    if (queries != null) {
      queries.plan(plan);
    }
    plan.changes().sort(Change.ORDER);
    return plan;
  }

  private void readUses(ClusterReader cluster) {
    cluster.links(true);
    SqlCatalog.services(cluster.actual)
        .forEach(service -> SqlCatalog.read(connection, service).addUses(cluster.actual));
    Queries.addUses(cluster.actual, directory.sql());
    Pipelines.addUses(cluster.actual, connection, group, directory.pipelines());
  }

  /** A caller who provides a password may believe that it replaces one that has leaked. */
  private void notePasswords(Actual cluster, Plan plan) {
    long unused =
        directory.passwords().entrySet().stream()
            .filter(
                each -> cluster.users().containsKey(each.getKey()) && each.getValue().isAvailable())
            .count();
    if (unused > 0) {
      plan.notes()
          .add(
              "%d existing user(s) keep their passwords: to replace them, add --set-passwords"
                  .formatted(unused));
    }
  }
}
