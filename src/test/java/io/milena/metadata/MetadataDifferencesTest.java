package io.milena.metadata;

import static org.assertj.core.api.Assertions.assertThat;

import io.milena.metadata.image.MetadataImage;
import io.milena.metadata.image.MetadataRecord;
import io.milena.metadata.image.MetadataReplay;
import io.milena.metadata.image.security.Acl;
import io.milena.metadata.image.security.ScramCredentialImage;
import io.milena.metadata.image.security.SecurityRecord;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.apache.kafka.clients.admin.ScramMechanism;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.config.ConfigResource.Type;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.ResourceType;
import org.junit.jupiter.api.Test;

class MetadataDifferencesTest {

  @Test
  void listsChangedSettingsWithoutSecrets() {
    MetadataImage one =
        image(
            setting(Type.TOPIC, "t", "retention.ms", "1"),
            setting(Type.BROKER, "1", "ssl.key.password", "one"),
            setting(Type.TOPIC, "t", "segment.ms", "5"));
    MetadataImage other =
        image(
            setting(Type.BROKER, "1", "ssl.key.password", "other"),
            setting(Type.TOPIC, "t", "segment.ms", "5"));

    assertThat(MetadataDifferences.onlyIn(one, other))
        .containsExactly(
            "setting retention.ms=1 of topic t", "setting ssl.key.password of broker 1");
  }

  @Test
  void listsAclsAndUsers() {
    var acl =
        new Acl(
            ResourceType.TOPIC,
            "t",
            PatternType.LITERAL,
            "User:ana",
            "*",
            AclOperation.READ,
            AclPermissionType.DENY);
    byte[] key = {1};
    MetadataImage secured =
        image(
            new MetadataRecord.SecurityChanged(new SecurityRecord.AclAdded(acl)),
            new MetadataRecord.SecurityChanged(
                new SecurityRecord.ScramCredentialSet(
                    "ana",
                    ScramMechanism.SCRAM_SHA_256,
                    new ScramCredentialImage(key, key, key, 4096))));

    assertThat(MetadataDifferences.onlyIn(secured, image()))
        .containsExactly(
            "ACL DENY User:ana from * to READ on LITERAL TOPIC t", "credentials of user ana");
    assertThat(MetadataDifferences.onlyIn(image(), secured)).isEmpty();
  }

  private static MetadataRecord setting(Type type, String resource, String name, String value) {
    return new MetadataRecord.ConfigsChanged(
        new ConfigResource(type, resource), Map.of(name, Optional.of(value)));
  }

  private static MetadataImage image(MetadataRecord... records) {
    return MetadataReplay.apply(MetadataImage.EMPTY, 1, List.of(records)).image();
  }
}
