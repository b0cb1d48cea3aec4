package io.milena.http.metrics;

import io.prometheus.metrics.model.registry.MultiCollector;
import java.util.concurrent.CompletionStage;

/** A collector whose values must be read before each scrape, because collecting must not block. */
public interface RefreshedCollector extends MultiCollector {

  /** Reads the values. The result never fails, and completes within a few seconds. */
  CompletionStage<?> refresh();
}
