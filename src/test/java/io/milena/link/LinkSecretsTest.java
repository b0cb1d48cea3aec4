package io.milena.link;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.milena.metadata.MetadataFixture;
import io.milena.metadata.command.MetadataCommand;
import io.milena.metadata.config.RegisteredSettings;
import io.milena.metadata.image.ClusterFeatures;
import io.milena.metadata.image.Link;
import io.milena.metadata.image.MetadataImage;
import io.milena.metadata.image.MetadataRecord;
import io.milena.metadata.image.MetadataRecordCodec;
import io.milena.metadata.image.MetadataReplay;
import io.milena.security.ClusterSecret;
import io.milena.security.oidc.Seal;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.apache.kafka.common.Uuid;
import org.junit.jupiter.api.Test;

class LinkSecretsTest {

  private static final Link LINK =
      new Link(
          "dr",
          "source",
          Map.of(
              "bootstrap.servers", "source:9092",
              "sasl.jaas.config", "planted login",
              "ssl.key.password", "planted password",
              "ssl.keystore.key", "planted key"),
          ".*",
          1,
          0);

  private final MetadataFixture cluster = MetadataFixture.withNodes(3);

  private static LinkSecrets withKeys(String... keys) {
    return new LinkSecrets(
        Stream.of(keys)
            .map(key -> new Seal(new ClusterSecret(key, Uuid.ZERO_UUID), "test"))
            .toList());
  }

  private MetadataImage image(short formats, String rotationOfNode2) {
    MetadataImage image = cluster.image();
    MetadataRecord rotation =
        RegisteredSettings.replace(
                image, 2, Map.of(RegisteredSettings.CA_ROTATION, rotationOfNode2))
            .orElseThrow();
    return MetadataReplay.replay(
        MetadataReplay.replay(image, rotation),
        new MetadataRecord.FeatureChanged(ClusterFeatures.FORMATS, formats));
  }

  @Test
  void onlyTheKeyOpensTheCredentials() {
    Link stored = withKeys("old").sealed(LINK, image(MetadataRecordCodec.NEWEST, ""));

    assertThat(stored.clientSettings().toString()).doesNotContain("planted");
    assertThat(stored.source()).isEqualTo("source:9092");
    assertThat(withKeys("old").opened(stored)).isEqualTo(LINK);
    for (LinkSecrets other : List.of(withKeys(), withKeys("new"))) {
      assertThatThrownBy(() -> other.opened(stored)).hasMessageContaining("link create --replace");
      assertThat(other.sealed(stored, image(MetadataRecordCodec.NEWEST, ""))).isEqualTo(stored);
    }
  }

  @Test
  void thePreviousReleaseCanReadALinkUntilTheUpgradeIsFinal() {
    assertThat(withKeys("old").sealed(LINK, image(MetadataRecordCodec.OLDEST, ""))).isEqualTo(LINK);
  }

  @Test
  void bothKeysOpenALinkUntilEveryNodeHasSwitchedOrCancelled() {
    MetadataImage trusting = image(MetadataRecordCodec.NEWEST, "trust id");
    Link both = withKeys("old", "new").sealed(withKeys("old").sealed(LINK, trusting), trusting);

    for (String key : List.of("old", "new")) {
      assertThat(withKeys(key).opened(both)).isEqualTo(LINK);
      assertThat(withKeys(key).sealed(both, trusting)).isEqualTo(both);
    }
    Link switched = withKeys("new").sealed(both, image(MetadataRecordCodec.NEWEST, "switch id"));
    assertThat(withKeys("new").opened(switched)).isEqualTo(LINK);
    assertThat(withKeys("old").opens(switched)).isFalse();
    Link cancelled = withKeys("old").sealed(both, image(MetadataRecordCodec.NEWEST, ""));
    assertThat(withKeys("old").opened(cancelled)).isEqualTo(LINK);
    assertThat(withKeys("new").opens(cancelled)).isFalse();
  }

  @Test
  void aLateEncryptionUndoesNeitherAChangeNorADeletion() {
    var late = new MetadataCommand.ResealLink(LINK, LINK.withClientSettings(Map.of("a", "late")));
    Link changed = LINK.withClientSettings(Map.of());
    cluster.submit(late);
    assertThat(cluster.image().topics().links().byName()).isEmpty();

    cluster.submit(new MetadataCommand.PutLink(changed));
    cluster.submit(late);
    assertThat(cluster.image().topics().links().byName().values()).containsExactly(changed);
  }
}
