package io.milena.tier.backup;

import io.milena.metadata.config.ConfigDefinitions;
import io.milena.metadata.config.EffectiveConfigs;
import io.milena.metadata.image.MetadataImage;
import io.milena.metadata.image.MetadataRecord;
import io.milena.metadata.image.MetadataRecordCodec;
import io.milena.metadata.image.security.SecurityRecord;
import io.milena.tier.format.RestorePoint;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.security.GeneralSecurityException;
import java.security.SecureRandom;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Base64;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import javax.crypto.Cipher;
import javax.crypto.KDF;
import javax.crypto.spec.GCMParameterSpec;
import javax.crypto.spec.HKDFParameterSpec;
import org.apache.kafka.common.config.ConfigDef;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.config.TopicConfig;
import org.apache.kafka.common.utils.Utils;
import org.jspecify.annotations.Nullable;

/**
 * Selects the metadata that a restore point contains. It has no cluster secret, key, delegation
 * token or secret setting, and the credentials of users only in encrypted form.
 */
final class SavedSettings {
  /** With other defaults for these settings, a restored cluster would delete or reject records. */
  private static final List<String> INHERITED =
      List.of(
          TopicConfig.CLEANUP_POLICY_CONFIG,
          TopicConfig.RETENTION_MS_CONFIG,
          TopicConfig.RETENTION_BYTES_CONFIG,
          TopicConfig.LOCAL_LOG_RETENTION_MS_CONFIG,
          TopicConfig.LOCAL_LOG_RETENTION_BYTES_CONFIG,
          TopicConfig.DELETE_RETENTION_MS_CONFIG,
          TopicConfig.MIN_COMPACTION_LAG_MS_CONFIG,
          TopicConfig.MAX_MESSAGE_BYTES_CONFIG,
          TopicConfig.MESSAGE_TIMESTAMP_TYPE_CONFIG,
          ConfigDefinitions.DURABILITY);

  /** The cluster-wide defaults that depend on the machines of the original cluster. */
  private static final Pattern OF_MACHINES =
      Pattern.compile("default\\.replication\\.factor|(ssl|sasl|listener)\\..*");

  private static final int NONCE_BYTES = 12;
  private static final int TAG_BITS = 128;
  private static final int KEY_BYTES = 32;

  private SavedSettings() {}

  /** Returns the effective values of the topic settings that must not change in a restore. */
  static Map<String, String> inherited(
      MetadataImage image, Map<String, String> nodeConfig, String topic) {
    Map<String, String> values =
        new HashMap<>(EffectiveConfigs.effectiveTopicConfig(image, nodeConfig, topic));
    values.keySet().retainAll(INHERITED);
    return values;
  }

  /**
   * Returns the records of the ACLs, the quotas, and the settings of groups, client metrics and the
   * cluster.
   */
  static List<MetadataRecord> of(MetadataImage image) {
    List<MetadataRecord> records = new ArrayList<>(security(image, SavedSettings::isSaved));
    image
        .configs()
        .forEach((resource, overrides) -> {
          if (isSaved(resource)) {
            Map<String, Optional<String>> saved = new HashMap<>();
            overrides.forEach((name, value) -> {
              if (isSaved(resource, name)) {
                saved.put(name, Optional.of(value));
              }
            });
            records.add(new MetadataRecord.ConfigsChanged(resource, saved));
          }
        });
    return records;
  }

  /** Returns the settings of a point, after checking that {@link #of} can have produced them. */
  static List<MetadataRecord> checked(RestorePoint point) throws IOException {
    for (MetadataRecord record : point.settings()) {
      boolean isSaved =
          switch (record) {
            case MetadataRecord.SecurityChanged(SecurityRecord change) -> isSaved(change);
            case MetadataRecord.ConfigsChanged(var resource, var changes) ->
                isSaved(resource)
                    && changes.keySet().stream().allMatch(name -> isSaved(resource, name));
            default -> false;
          };
      if (!isSaved) {
        throw new IOException(
            "the restore point has a credential or a setting that this release never saves there,"
                + " so it may be forged. Choose another with --at");
      }
    }
    return point.settings();
  }

  private static boolean isSaved(SecurityRecord record) {
    return record instanceof SecurityRecord.AclAdded
        || record instanceof SecurityRecord.QuotaChanged;
  }

  private static boolean isSaved(ConfigResource resource) {
    return resource.equals(EffectiveConfigs.nodeDefault())
        || resource.type() == ConfigResource.Type.GROUP
        || resource.type() == ConfigResource.Type.CLIENT_METRICS;
  }

  private static boolean isSaved(ConfigResource resource, String name) {
    ConfigDef.ConfigKey key = ConfigDefinitions.definition(resource.type(), name);
    return key != null
        && key.type != ConfigDef.Type.PASSWORD
        && !OF_MACHINES.matcher(name).matches();
  }

  private static List<MetadataRecord> security(
      MetadataImage image, Predicate<SecurityRecord> filter) {
    return image.security().toRecords().stream()
        .filter(filter)
        .<MetadataRecord>map(MetadataRecord.SecurityChanged::new)
        .toList();
  }

  /** Returns the SCRAM credentials, encrypted with AES-GCM, in Base64. */
  static String encryptUsers(MetadataImage image, String secret) {
    byte[] nonce = new byte[NONCE_BYTES];
    new SecureRandom().nextBytes(nonce);
    try {
      byte[] encrypted =
          cipher(Cipher.ENCRYPT_MODE, secret, nonce)
              .doFinal(
                  MetadataRecordCodec.encode(
                      security(image, SecurityRecord.ScramCredentialSet.class::isInstance),
                      MetadataRecordCodec.OLDEST));
      return Base64.getEncoder()
          .encodeToString(
              ByteBuffer.allocate(NONCE_BYTES + encrypted.length)
                  .put(nonce)
                  .put(encrypted)
                  .array());
    } catch (GeneralSecurityException unsupported) {
      throw new IllegalStateException(unsupported);
    }
  }

  /**
   * Returns the records of the users in a restore point, or none if there is no secret or it has
   * none.
   *
   * @throws IOException if the secret is wrong
   */
  static List<MetadataRecord> users(RestorePoint point, @Nullable String secret)
      throws IOException {
    if (secret == null || point.encryptedUsers().isEmpty()) {
      return List.of();
    }
    byte[] bytes = Base64.getDecoder().decode(point.encryptedUsers().get());
    try {
      return MetadataRecordCodec.decode(
          cipher(Cipher.DECRYPT_MODE, secret, Arrays.copyOf(bytes, NONCE_BYTES))
              .doFinal(bytes, NONCE_BYTES, bytes.length - NONCE_BYTES));
    } catch (GeneralSecurityException wrongKey) {
      throw new IOException(
          "milena.tier.secret is not the secret of this restore point: correct it, or remove it to"
              + " restore without the users",
          wrongKey);
    }
  }

  private static Cipher cipher(int mode, String secret, byte[] nonce)
      throws GeneralSecurityException {
    Cipher cipher = Cipher.getInstance("AES/GCM/NoPadding");
    cipher.init(
        mode,
        KDF.getInstance("HKDF-SHA256")
            .deriveKey(
                "AES",
                HKDFParameterSpec.ofExtract()
                    .addIKM(Utils.utf8(secret))
                    .addSalt(nonce)
                    .thenExpand(Utils.utf8("milena users"), KEY_BYTES)),
        new GCMParameterSpec(TAG_BITS, nonce));
    return cipher;
  }
}
