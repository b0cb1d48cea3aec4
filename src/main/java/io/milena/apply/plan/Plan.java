package io.milena.apply.plan;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;

/**
 * The result of a comparison. The lists are mutable, because the Connect worker and the SQL server
 * add their parts.
 *
 * @param notes what differs but is left as it is, with the reasons
 * @param errors why the plan cannot be applied, each with its origin and its remedy
 */
public record Plan(List<Change> changes, List<String> notes, List<String> errors) {

  private static final int ID_BYTES = 8;

  /** Creates an empty plan. */
  public Plan() {
    this(new ArrayList<>(), new ArrayList<>(), new ArrayList<>());
  }

  /** Returns an ID that differs if the cluster or any change does. */
  public String id(String clusterId) {
    try {
      MessageDigest digest = MessageDigest.getInstance("SHA-256");
      digest.update(clusterId.getBytes(UTF_8));
      for (Change each : changes) {
        digest.update(
            List.of(each.kind(), each.name(), each.details(), each.losses(), each.step())
                .toString()
                .getBytes(UTF_8));
      }
      return HexFormat.of().formatHex(digest.digest(), 0, ID_BYTES);
    } catch (NoSuchAlgorithmException impossible) {
      throw new IllegalStateException(impossible);
    }
  }

  /** Records why a change cannot be applied. */
  public void reject(Change change, String reason) {
    errors.add(change.origin().isEmpty() ? reason : change.origin() + ": " + reason);
  }
}
