package io.milena.link.http;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;

import io.milena.broker.monitor.Finding;
import io.milena.link.api.LinkStatus;
import io.milena.metadata.image.Mirror;
import java.util.List;
import org.apache.kafka.common.Uuid;
import org.junit.jupiter.api.Test;

class LinkFindingsTest {

  @Test
  void aStoppedTopicHasItsOwnRemedy() {
    Mirror mirror = Mirror.starting("dr", Uuid.ONE_UUID, 0, 0).in(Mirror.State.STOPPED, "deleted");
    var topic = new LinkStatus.TopicStatus("orders", Uuid.ONE_UUID, 1, mirror, -1, -1, "deleted");
    var link =
        new LinkStatus(
            "dr", "a:9092", "id", ".*", 0, List.of(topic), List.of(), null, null, List.of());

    assertThat(LinkFindings.of(link).getFirst().remedy()).contains("#if-a-copy-stops");
  }

  @Test
  void whatTheLinkHasNotCopiedIsANoteOfLimitedLength() {
    List<String> warnings = List.of("a", "b", "c", "d", "e", "f", "g");
    var link =
        new LinkStatus("dr", "a:9092", "id", ".*", 0, List.of(), warnings, null, null, List.of());

    assertThat(LinkFindings.of(link))
        .extracting(Finding::severity, Finding::cause)
        .containsExactly(tuple(Finding.Severity.NOTE, "It reports: a; b; c; d; e and 2 more."));
  }
}
