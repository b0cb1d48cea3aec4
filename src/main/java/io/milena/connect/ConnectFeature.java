package io.milena.connect;

import static java.util.Objects.requireNonNull;

import io.milena.broker.monitor.Finding;
import io.milena.broker.monitor.Reader;
import io.milena.broker.retention.ReaderSource;
import io.milena.connect.cli.ConnectCommand;
import io.milena.connect.http.PipelineDiagnosis;
import io.milena.connect.http.PipelineEndpoints;
import io.milena.connect.pipeline.ConnectorSettings;
import io.milena.feature.Feature;
import io.milena.feature.NodeServices;
import io.milena.http.Endpoint;
import io.milena.http.live.ViewContext;
import io.milena.http.port.HttpServices;
import io.milena.metadata.image.MetadataImage;
import io.prometheus.metrics.model.registry.MultiCollector;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** Manages Connect workers and their pipelines. The workers are separate processes. */
public final class ConnectFeature implements Feature {

  @Override
  public List<Class<?>> commands() {
    return List.of(ConnectCommand.class);
  }

  /** Finds the dead-letter topics of sink pipelines by the groups of those pipelines. */
  private static List<Reader> deadLetters(ReaderSource.Query query) {
    Set<String> topics =
        query.groups().stream()
            .flatMap(group -> ConnectorSettings.deadLetterTopicOf(group.groupId()).stream())
            .collect(Collectors.toSet());
    return query.partitions().stream()
        .filter(partition -> topics.contains(partition.topic()))
        .map(Reader::ofDeadLetters)
        .toList();
  }

  @Override
  public Service create(NodeServices node) {
    return new Service() {
      private volatile @Nullable PipelineDiagnosis diagnosis;

      @Override
      public List<ReaderSource> readers() {
        return List.of(ConnectFeature::deadLetters);
      }

      @Override
      public List<Endpoint> endpoints(HttpServices http) {
        diagnosis = new PipelineDiagnosis(http);
        return new PipelineEndpoints(http).endpoints();
      }

      @Override
      public List<Finding> findings(ViewContext view) {
        return requireNonNull(diagnosis).findings();
      }

      @Override
      public List<MultiCollector> metrics(HttpServices http) {
        return List.of(requireNonNull(diagnosis).collector());
      }

      @Override
      public boolean isInternal(String topic, MetadataImage image) {
        return PipelineDiagnosis.ownerOf(topic, image).isPresent();
      }
    };
  }
}
