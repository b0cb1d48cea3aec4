package io.milena.share.api;

import static org.assertj.core.api.Assertions.assertThat;

import io.milena.broker.DirectMetadata;
import io.milena.common.Clock;
import io.milena.metadata.command.MetadataService;
import io.milena.metadata.config.group.EffectiveGroupConfig;
import io.milena.metadata.image.MetadataImage;
import io.milena.security.Authorizer;
import java.lang.reflect.Proxy;
import org.junit.jupiter.api.Test;

class DeadLetterWriterTest {

  @Test
  void automaticTopicWaitsForTheNewFormats() {
    assertThat(problem(MetadataImage.EMPTY, "jobs")).contains("Finish the upgrade");
  }

  @Test
  void automaticTopicNeedsAValidName() {
    MetadataImage image = DirectMetadata.withNodes(1).image();
    assertThat(problem(image, "j".repeat(243))).isEmpty();
    assertThat(problem(image, "j".repeat(244))).contains("too long");
  }

  private static String problem(MetadataImage image, String source) {
    MetadataService metadata =
        (MetadataService)
            Proxy.newProxyInstance(
                MetadataService.class.getClassLoader(),
                new Class<?>[] {MetadataService.class},
                (_, _, _) -> image);
    return new DeadLetterWriter(metadata, null, null, Authorizer.NONE, Clock.system())
        .problem(EffectiveGroupConfig.DEFAULT.share().deadLetters(), source);
  }
}
