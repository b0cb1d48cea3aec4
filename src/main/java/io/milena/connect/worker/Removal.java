package io.milena.connect.worker;

import io.milena.connect.copy.Databases;
import io.milena.connect.copy.source.PostgresSlot;
import io.milena.connect.dryrun.DryRunContext;
import io.milena.connect.pipeline.Causes;
import io.milena.connect.pipeline.Finding;
import io.milena.connect.pipeline.cdc.PostgresObjects;
import io.milena.connect.pipeline.message.Verdict;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.apache.kafka.connect.errors.ConnectException;

/** Removes a pipeline, together with the slot and the publication that it has created. */
final class Removal {

  private final DryRunContext worker;
  private final Connectors connectors;
  private final LocalRestClient rest;
  private final String name;
  private final Map<String, String> settings;
  private final PostgresObjects owned;
  private final List<Finding> findings = new ArrayList<>();
  private PostgresObjects left;

  Removal(DryRunContext worker, Connectors connectors, LocalRestClient rest, String name) {
    this.worker = worker;
    this.connectors = connectors;
    this.rest = rest;
    this.name = name;
    settings = connectors.running(name);
    left = PostgresObjects.usedBy(settings);
    for (String other : worker.herder().connectors()) {
      if (!other.equals(name)) {
        left = left.without(PostgresObjects.usedBy(connectors.running(other)));
      }
    }
    owned = left.without(left.without(PostgresObjects.ownedBy(settings, worker.group())));
  }

  /** Returns what {@link #run} would do. */
  Verdict preview() {
    left = left.without(owned);
    return verdict(owned, "would be");
  }

  /** A database that cannot be reached does not prevent the removal. */
  Verdict run() throws InterruptedException {
    if (!owned.equals(PostgresObjects.NONE)) {
      try {
        connectors.whileStopped(name, this::dropAndDelete);
        return verdict(owned.without(left), "was");
      } catch (ConnectException failure) {
        warn("cannot drop what the source has created: " + Causes.summary(failure));
      }
    }
    rest.call("DELETE", name, "", null);
    return verdict(owned.without(left), "was");
  }

  private void dropAndDelete() throws InterruptedException {
    Map<String, String> resolved = worker.runtime().resolved(name);
    try (Connection database = Databases.ofSource(resolved, worker.runtime().loader(resolved))) {
      if (!owned.slot().isEmpty()) {
        // Without their slot, the offsets would only stop a later source of this name.
        rest.call("DELETE", name, "/offsets", null);
        PostgresSlot.drop(database, owned.slot());
        left = new PostgresObjects("", left.publication());
      }
      // A slot that remains cannot be read without its publication.
      if (!owned.publication().isEmpty() && left.slot().isEmpty()) {
        PostgresSlot.dropPublication(database, owned.publication());
        left = PostgresObjects.NONE;
      }
    } catch (SQLException failure) {
      warn("cannot drop what the source has created: " + Causes.summary(failure));
    }
    rest.call("DELETE", name, "", null);
  }

  private Verdict verdict(PostgresObjects dropped, String verb) {
    left.leftovers(settings).ifPresent(this::warn);
    List<String> differences = new ArrayList<>();
    if (!dropped.slot().isEmpty()) {
      differences.add(
          "the replication slot %s %s dropped, with the source's offsets"
              .formatted(dropped.slot(), verb));
    }
    if (!dropped.publication().isEmpty()) {
      differences.add("the publication %s %s dropped".formatted(dropped.publication(), verb));
    }
    return Verdict.removed(name, differences, findings);
  }

  private void warn(String text) {
    findings.add(new Finding(Finding.Step.CONNECTION, Finding.Severity.WARNING, 0, text));
  }
}
