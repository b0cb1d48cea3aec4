package io.milena.metadata.actor;

import static org.assertj.core.api.Assertions.assertThat;

import io.milena.metadata.command.MetadataService.MetadataListener;
import io.milena.metadata.image.MetadataDelta;
import io.milena.metadata.image.MetadataImage;
import io.milena.metadata.image.MetadataReplay;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class MetadataPublisherTest {

  /** A client that an image directs to this node must find the replicas there. */
  @Test
  void createsReplicasBeforePublishingImage() {
    MetadataPublisher publisher = new MetadataPublisher();
    List<String> calls = new ArrayList<>();
    publisher.subscribe(
        new MetadataListener() {
          @Override
          public void prepare(MetadataDelta delta, MetadataImage image) {
            calls.add("prepares " + image.appliedIndex() + " at " + visible());
          }

          @Override
          public void onImage(MetadataDelta delta, MetadataImage image) {
            calls.add("hears of " + image.appliedIndex() + " at " + visible());
          }

          private long visible() {
            return publisher.image().appliedIndex();
          }
        });
    MetadataReplay.Applied applied = MetadataReplay.apply(MetadataImage.EMPTY, 1, List.of());
    publisher.publish(applied.delta(), applied.image());
    assertThat(calls).containsExactly("prepares 1 at 0", "hears of 1 at 1");
  }
}
