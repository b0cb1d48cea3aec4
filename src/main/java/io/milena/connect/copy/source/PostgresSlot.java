package io.milena.connect.copy.source;

import io.milena.connect.copy.Databases;
import io.milena.connect.copy.WorkerRuntime;
import io.milena.connect.pipeline.cdc.PostgresObjects;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.Locale;
import java.util.Map;
import org.apache.kafka.connect.errors.ConnectException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Inspects and drops the replication slot and the publication of a PostgreSQL source. */
public final class PostgresSlot {

  private static final Logger LOG = LoggerFactory.getLogger(PostgresSlot.class);
  private static final String OWN = " WHERE slot_name = ? AND database = current_database()";

  /** The SQL state for a slot that a connection still uses. */
  private static final String IN_USE = "55006";

  private static final Duration RELEASE_WAIT = Duration.ofSeconds(15);
  private static final Duration RELEASE_PAUSE = Duration.ofMillis(200);

  private PostgresSlot() {}

  /** Returns the bytes of the log that the server keeps for a slot, or -1 if there is no slot. */
  public static long retainedBytes(Connection database, String slot) throws SQLException {
    return query(
        database,
        "SELECT coalesce(greatest(0, CASE WHEN pg_is_in_recovery() THEN pg_last_wal_replay_lsn()"
            + " ELSE pg_current_wal_lsn() END - restart_lsn), 0) FROM pg_replication_slots"
            + OWN,
        slot);
  }

  /** Drops a slot if it exists. It waits briefly for a stopped task to release the slot. */
  public static void drop(Connection database, String slot)
      throws SQLException, InterruptedException {
    long deadlineNanos = System.nanoTime() + RELEASE_WAIT.toNanos();
    while (true) {
      try {
        var _ =
            query(
                database,
                "SELECT 0, pg_drop_replication_slot(slot_name) FROM pg_replication_slots" + OWN,
                slot);
        return;
      } catch (SQLException failure) {
        if (!IN_USE.equals(failure.getSQLState()) || System.nanoTime() - deadlineNanos > 0) {
          throw failure;
        }
      }
      Thread.sleep(RELEASE_PAUSE);
    }
  }

  /** Drops a publication if it exists. Debezium does not quote the name when it creates one. */
  public static void dropPublication(Connection database, String name) throws SQLException {
    try (Statement statement = database.createStatement()) {
      statement.setQueryTimeout(Databases.TIMEOUT_SECONDS);
      statement.execute(
          "DROP PUBLICATION IF EXISTS "
              + statement.enquoteIdentifier(name.toLowerCase(Locale.ROOT), true));
    }
  }

  /**
   * Drops the slot that a source has created, so that Debezium creates it again. Only then is the
   * snapshot taken at the very position at which the changes begin. A slot that the server has
   * invalidated is replaced too.
   */
  static void dropBeforeSnapshot(WorkerRuntime worker, Map<String, String> settings) {
    String slot = PostgresObjects.createdBy(settings).slot();
    if (slot.isEmpty()) {
      return;
    }
    try (Connection database = Databases.ofSource(settings, worker.loader(settings))) {
      drop(database, slot);
    } catch (SQLException failure) {
      throw new ConnectException("cannot replace the replication slot " + slot, failure);
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
      LOG.info("Interrupted while waiting for the replication slot {}", slot);
    }
  }

  private static long query(Connection database, String sql, String slot) throws SQLException {
    try (PreparedStatement query = database.prepareStatement(sql)) {
      query.setQueryTimeout(Databases.TIMEOUT_SECONDS);
      query.setString(1, slot);
      try (ResultSet row = query.executeQuery()) {
        return row.next() ? row.getLong(1) : -1;
      }
    }
  }
}
