package io.milena.metadata.image.security;

import io.milena.common.BytesReader;
import io.milena.common.BytesWriter;
import io.milena.common.UnreadableBytesException;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalDouble;
import java.util.TreeMap;
import org.apache.kafka.clients.admin.ScramMechanism;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.ResourceType;
import org.apache.kafka.common.security.auth.KafkaPrincipal;

/**
 * Serializes a {@link SecurityRecord} as its type (u8) followed by its fields in order. Enums use
 * their Kafka protocol codes, and a quota value is written as the bits of the double.
 */
public final class SecurityRecordCodec {

  private static final int ACL_ADDED = 1;
  private static final int ACL_REMOVED = 2;
  private static final int SCRAM_CREDENTIAL_SET = 3;
  private static final int SCRAM_CREDENTIAL_REMOVED = 4;
  private static final int QUOTA_CHANGED = 5;
  private static final int DELEGATION_TOKEN_SET = 6;
  private static final int DELEGATION_TOKEN_REMOVED = 7;

  private SecurityRecordCodec() {}

  public static void write(BytesWriter out, SecurityRecord record) {
    switch (record) {
      case SecurityRecord.AclAdded(Acl acl) -> {
        out.u8(ACL_ADDED);
        writeAcl(out, acl);
      }
      case SecurityRecord.AclRemoved(Acl acl) -> {
        out.u8(ACL_REMOVED);
        writeAcl(out, acl);
      }
      case SecurityRecord.ScramCredentialSet set -> {
        out.u8(SCRAM_CREDENTIAL_SET);
        out.string(set.user());
        out.u8(set.mechanism().type());
        out.bytes(set.credential().salt());
        out.bytes(set.credential().storedKey());
        out.bytes(set.credential().serverKey());
        out.number(set.credential().iterations());
      }
      case SecurityRecord.ScramCredentialRemoved(String user, ScramMechanism mechanism) -> {
        out.u8(SCRAM_CREDENTIAL_REMOVED);
        out.string(user);
        out.u8(mechanism.type());
      }
      case SecurityRecord.QuotaChanged changed -> {
        out.u8(QUOTA_CHANGED);
        out.number(changed.entity().names().size());
        new TreeMap<>(changed.entity().names())
            .forEach((type, name) -> {
              out.string(type);
              out.optional(name);
            });
        out.string(changed.quota());
        out.bool(changed.value().isPresent());
        changed.value().ifPresent(value -> out.number(Double.doubleToLongBits(value)));
      }
      case SecurityRecord.DelegationTokenSet(DelegationToken token) -> {
        out.u8(DELEGATION_TOKEN_SET);
        out.string(token.id());
        writePrincipal(out, token.owner());
        writePrincipal(out, token.requester());
        out.number(token.renewers().size());
        token.renewers().forEach(renewer -> writePrincipal(out, renewer));
        out.number(token.issuedMs());
        out.number(token.expiresMs());
        out.number(token.maxMs());
      }
      case SecurityRecord.DelegationTokenRemoved(String id) -> {
        out.u8(DELEGATION_TOKEN_REMOVED);
        out.string(id);
      }
    }
  }

  /**
   * Deserializes the output of {@link #write}.
   *
   * @throws UnreadableBytesException if the record type is unknown
   */
  public static SecurityRecord read(BytesReader in) {
    int type = in.u8();
    return switch (type) {
      case ACL_ADDED -> new SecurityRecord.AclAdded(readAcl(in));
      case ACL_REMOVED -> new SecurityRecord.AclRemoved(readAcl(in));
      case SCRAM_CREDENTIAL_SET ->
          new SecurityRecord.ScramCredentialSet(
              in.string(),
              readMechanism(in),
              new ScramCredentialImage(in.bytes(), in.bytes(), in.bytes(), in.int32()));
      case SCRAM_CREDENTIAL_REMOVED ->
          new SecurityRecord.ScramCredentialRemoved(in.string(), readMechanism(in));
      case QUOTA_CHANGED ->
          new SecurityRecord.QuotaChanged(
              readEntity(in),
              in.string(),
              in.bool()
                  ? OptionalDouble.of(Double.longBitsToDouble(in.number()))
                  : OptionalDouble.empty());
      case DELEGATION_TOKEN_SET ->
          new SecurityRecord.DelegationTokenSet(
              new DelegationToken(
                  in.string(),
                  readPrincipal(in),
                  readPrincipal(in),
                  in.list(() -> readPrincipal(in)),
                  in.number(),
                  in.number(),
                  in.number()));
      case DELEGATION_TOKEN_REMOVED -> new SecurityRecord.DelegationTokenRemoved(in.string());
      default -> throw new UnreadableBytesException("unknown security record type " + type);
    };
  }

  /** Writes an ACL that is a part of any record. */
  public static void writeAcl(BytesWriter out, Acl acl) {
    out.u8(acl.type().code());
    out.string(acl.name());
    out.u8(acl.pattern().code());
    out.string(acl.principal());
    out.string(acl.host());
    out.u8(acl.operation().code());
    out.u8(acl.permission().code());
  }

  /** Reads what {@link #writeAcl} has written. */
  public static Acl readAcl(BytesReader in) {
    return new Acl(
        ResourceType.fromCode((byte) in.u8()),
        in.string(),
        PatternType.fromCode((byte) in.u8()),
        in.string(),
        in.string(),
        AclOperation.fromCode((byte) in.u8()),
        AclPermissionType.fromCode((byte) in.u8()));
  }

  private static ScramMechanism readMechanism(BytesReader in) {
    return ScramMechanism.fromType((byte) in.u8());
  }

  private static void writePrincipal(BytesWriter out, KafkaPrincipal principal) {
    out.string(principal.getPrincipalType());
    out.string(principal.getName());
  }

  private static KafkaPrincipal readPrincipal(BytesReader in) {
    return new KafkaPrincipal(in.string(), in.string());
  }

  private static QuotaEntity readEntity(BytesReader in) {
    Map<String, Optional<String>> names = new HashMap<>();
    int count = in.count();
    for (int i = 0; i < count; i++) {
      names.put(in.string(), in.optional());
    }
    return new QuotaEntity(names);
  }
}
