package io.milena.metadata.image.security;

import java.util.ArrayList;
import java.util.List;
import java.util.OptionalDouble;
import java.util.TreeMap;
import org.apache.kafka.clients.admin.ScramMechanism;
import org.jspecify.annotations.Nullable;
import org.pcollections.HashTreePMap;
import org.pcollections.PMap;
import org.pcollections.PSet;
import org.pcollections.TreePMap;
import org.pcollections.TreePSet;

/**
 * The security metadata of the cluster. It is immutable, and an unchanged component is the same
 * object in the next image. The components are sorted, because clients choose their keys.
 *
 * @param acls all ACLs
 * @param scramCredentials the credentials by user and mechanism; users without any have no entry
 * @param quotas the quota values by entity and quota name
 * @param delegationTokens the tokens by ID, including expired ones that have not yet been removed
 */
public record SecurityImage(
    PSet<Acl> acls,
    PMap<String, PMap<ScramMechanism, ScramCredentialImage>> scramCredentials,
    PMap<QuotaEntity, PMap<String, Double>> quotas,
    PMap<String, DelegationToken> delegationTokens) {

  /** The image without any ACLs, credentials, quotas or tokens. */
  public static final SecurityImage EMPTY =
      new SecurityImage(TreePSet.empty(), TreePMap.empty(), TreePMap.empty(), TreePMap.empty());

  /** Returns a user's credential for a mechanism, or null. */
  public @Nullable ScramCredentialImage scramCredential(String user, ScramMechanism mechanism) {
    PMap<ScramMechanism, ScramCredentialImage> credentials = scramCredentials.get(user);
    return credentials == null ? null : credentials.get(mechanism);
  }

  /** Returns the image with one record applied. */
  public SecurityImage with(SecurityRecord record) {
    return switch (record) {
      case SecurityRecord.AclAdded(Acl acl) -> withAcls(acls.plus(acl));
      case SecurityRecord.AclRemoved(Acl acl) -> withAcls(acls.minus(acl));
      case SecurityRecord.ScramCredentialSet it ->
          withCredentials(changed(scramCredentials, it.user(), it.mechanism(), it.credential()));
      case SecurityRecord.ScramCredentialRemoved it ->
          withCredentials(changed(scramCredentials, it.user(), it.mechanism(), null));
      case SecurityRecord.QuotaChanged it -> {
        @Nullable Double value = it.value().isPresent() ? it.value().getAsDouble() : null;
        yield new SecurityImage(
            acls,
            scramCredentials,
            changed(quotas, it.entity(), it.quota(), value),
            delegationTokens);
      }
      case SecurityRecord.DelegationTokenSet(DelegationToken token) ->
          withTokens(delegationTokens.plus(token.id(), token));
      case SecurityRecord.DelegationTokenRemoved(String id) ->
          withTokens(delegationTokens.minus(id));
    };
  }

  /** Returns the records that rebuild this image from an empty one, in a deterministic order. */
  public List<SecurityRecord> toRecords() {
    List<SecurityRecord> records = new ArrayList<>();
    acls.forEach(acl -> records.add(new SecurityRecord.AclAdded(acl)));
    scramCredentials.forEach((user, credentials) ->
        new TreeMap<>(credentials)
            .forEach((mechanism, credential) ->
                records.add(new SecurityRecord.ScramCredentialSet(user, mechanism, credential))));
    quotas
        .entrySet()
        .forEach(quota ->
            new TreeMap<>(quota.getValue())
                .forEach((name, value) ->
                    records.add(
                        new SecurityRecord.QuotaChanged(
                            quota.getKey(), name, OptionalDouble.of(value)))));
    delegationTokens
        .values()
        .forEach(token -> records.add(new SecurityRecord.DelegationTokenSet(token)));
    return records;
  }

  /**
   * Sets a nested value, or removes it if it is null. An outer key without values is removed too.
   */
  private static <K, N, V> PMap<K, PMap<N, V>> changed(
      PMap<K, PMap<N, V>> all, K key, N name, @Nullable V value) {
    PMap<N, V> before = all.getOrDefault(key, HashTreePMap.empty());
    PMap<N, V> after = value == null ? before.minus(name) : before.plus(name, value);
    return after.isEmpty() ? all.minus(key) : all.plus(key, after);
  }

  private SecurityImage withAcls(PSet<Acl> newAcls) {
    return new SecurityImage(newAcls, scramCredentials, quotas, delegationTokens);
  }

  private SecurityImage withCredentials(
      PMap<String, PMap<ScramMechanism, ScramCredentialImage>> newCredentials) {
    return new SecurityImage(acls, newCredentials, quotas, delegationTokens);
  }

  /** Returns the IDs of the tokens that grant access to their bearers. */
  public List<String> bearerTokenIds() {
    return delegationTokens.values().stream()
        .filter(token -> !token.isSignOut())
        .map(DelegationToken::id)
        .toList();
  }

  private SecurityImage withTokens(PMap<String, DelegationToken> newTokens) {
    return new SecurityImage(acls, scramCredentials, quotas, newTokens);
  }
}
