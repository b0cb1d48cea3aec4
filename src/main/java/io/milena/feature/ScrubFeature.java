package io.milena.feature;

import io.milena.broker.scrub.ScrubApi;
import io.milena.cli.cluster.ScrubCommand;
import io.milena.http.metrics.ScrubCollector;
import io.milena.http.port.HttpServices;
import io.milena.network.handler.PrivateApi;
import io.milena.replication.actor.scrub.Scrubber;
import io.prometheus.metrics.model.registry.MultiCollector;
import java.util.List;

/** Lets operators start and observe a scrub. See docs/operations/scrubbing.md. */
public final class ScrubFeature implements Feature {

  @Override
  public List<Class<?>> commands() {
    return List.of(ScrubCommand.class);
  }

  @Override
  public Service create(NodeServices node) {
    return new Service() {
      @Override
      public List<PrivateApi> privateApis() {
        return List.of(new ScrubApi(node.replicas().scrubber()));
      }

      @Override
      public List<MultiCollector> metrics(HttpServices http) {
        Scrubber scrubber = node.replicas().scrubber();
        return List.of(
            new ScrubCollector(scrubber::status, scrubber.losses()::counts, node.clock()));
      }
    };
  }
}
