package io.milena.sql.engine;

import io.milena.sql.kafka.Cluster;
import io.milena.sql.kafka.Credentials;
import io.milena.sql.kafka.StatementException;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

/**
 * The identity with which statements are executed.
 *
 * @param name the name of a SCRAM user, or {@link #OPERATOR}
 * @param cluster the clients that have this user's permissions
 * @param exists checks whether the user still exists. It is cheap, because it caches its result
 * @param tokens supplies a valid delegation token of the user, in a cluster with SASL
 */
public record User(
    String name, Cluster cluster, BooleanSupplier exists, Supplier<Credentials.Token> tokens) {

  /**
   * The name of the user who has the server's token, and therefore the server's own permissions.
   */
  public static final String OPERATOR = "";

  /**
   * Checks that the user may change something that a user has created.
   *
   * @throws StatementException unless this user is its owner or the operator
   */
  void requireOwnership(String owner, String what) {
    if (!owns(owner)) {
      throw new StatementException(
          what
              + " belongs to another user. Only its owner or the operator of the SQL server can"
              + " change it.");
    }
  }

  boolean owns(String owner) {
    return name.equals(OPERATOR) || name.equals(owner);
  }

  /** Returns whether an owner is this user or the operator. */
  boolean trusts(String owner) {
    return owner.equals(OPERATOR) || owner.equals(name);
  }

  /**
   * Checks that the user has not been deleted, which ends neither connections nor tokens.
   *
   * @throws StatementException otherwise
   */
  void requireExistence() {
    if (!exists.getAsBoolean()) {
      throw new StatementException("User '%s' no longer exists.".formatted(name));
    }
  }
}
