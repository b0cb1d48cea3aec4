package io.milena.metadata.image.tier;

import io.milena.common.BytesReader;
import io.milena.common.BytesWriter;
import java.util.List;
import java.util.Optional;
import org.apache.kafka.common.Uuid;
import org.jspecify.annotations.Nullable;

/**
 * The cluster's use of its bucket.
 *
 * @param home where the cluster writes its objects
 * @param generation the number of sweeps. An upload can be committed only in the generation in
 *     which it began or in the next, so an older object that nothing references is garbage.
 * @param sweptMs when the last sweep began, in milliseconds since the epoch
 * @param points the retained restore points, oldest first
 * @param restore the restore from which the cluster started, or null
 */
public record TierState(
    Home home, int generation, long sweptMs, List<Point> points, @Nullable Restore restore) {
  /** The state of a cluster that has never had a bucket. */
  public static final TierState NONE =
      new TierState(new Home("", 0, Uuid.ZERO_UUID), 0, 0, List.of(), null);

  public TierState {
    points = List.copyOf(points);
  }

  /**
   * The directory of one cluster in a bucket.
   *
   * @param url the value of {@code milena.tier}
   * @param namespace a random number, which differs even between clusters with the same ID
   * @param clusterId the owner, which a renamed copy of the cluster's disks does not match
   */
  public record Home(String url, long namespace, Uuid clusterId) {}

  /** A restore point, with the time up to which it is complete in milliseconds since the epoch. */
  public record Point(long timeMs, ObjectId object) {}

  /**
   * The restore of a whole cluster.
   *
   * @param request the URL and the time that the operator specified
   * @param nodes the number of nodes that must run before the topics are created
   * @param source the original's bucket, or null if that is the cluster's own
   * @param rejected a sentence for each topic that could not be created
   * @param keptUntilMs until when the original keeps the point's objects if it still runs
   */
  public record Restore(
      String request,
      ObjectId point,
      int nodes,
      boolean complete,
      @Nullable Source source,
      List<String> rejected,
      long keptUntilMs) {
    /** Returns this restore after its end. */
    public Restore completed(List<String> rejections) {
      return new Restore(request, point, nodes, true, source, rejections, keptUntilMs);
    }

    public Restore withoutSource() {
      return new Restore(request, point, nodes, complete, null, rejected, keptUntilMs);
    }
  }

  /** Another bucket, with the URL of its S3-compatible server or null. */
  public record Source(String url, @Nullable String endpoint) {}

  /** Returns whether the topics of a restore point are still being created. */
  public boolean isRestoring() {
    return restore != null && !restore.complete();
  }

  /** Returns the time of the newest restore point, or -1 if there is none. */
  public long lastPointMs() {
    return points.isEmpty() ? -1 : points.getLast().timeMs();
  }

  public TierState withPoints(List<Point> newPoints) {
    return new TierState(home, generation, sweptMs, newPoints, restore);
  }

  public TierState withRestore(Restore newRestore) {
    return new TierState(home, generation, sweptMs, points, newRestore);
  }

  /** Serializes this state. */
  public void write(BytesWriter out) {
    out.string(home.url());
    out.number(home.namespace());
    out.uuid(home.clusterId());
    out.number(generation);
    out.number(sweptMs);
    out.list(
        points,
        point -> {
          out.number(point.timeMs());
          point.object().write(out);
        });
    out.bool(restore != null);
    if (restore != null) {
      out.string(restore.request());
      restore.point().write(out);
      out.number(restore.nodes());
      out.bool(restore.complete());
      Source source = restore.source();
      out.bool(source != null);
      if (source != null) {
        out.string(source.url());
        out.optional(Optional.ofNullable(source.endpoint()));
      }
      out.list(restore.rejected(), out::string);
      out.number(restore.keptUntilMs());
    }
  }

  /** Deserializes the output of {@link #write}. */
  public static TierState read(BytesReader in) {
    return new TierState(
        new Home(in.string(), in.number(), in.uuid()),
        in.int32(),
        in.number(),
        in.list(() -> new Point(in.number(), ObjectId.read(in))),
        in.bool()
            ? new Restore(
                in.string(),
                ObjectId.read(in),
                in.int32(),
                in.bool(),
                in.bool() ? new Source(in.string(), in.optional().orElse(null)) : null,
                in.list(in::string),
                in.number())
            : null);
  }
}
