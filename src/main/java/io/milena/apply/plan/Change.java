package io.milena.apply.plan;

import io.milena.metadata.image.security.Acl;
import java.util.Comparator;
import java.util.List;
import org.apache.kafka.common.acl.AclPermissionType;

/**
 * One difference between the files and the cluster, and the step that removes it.
 *
 * @param details the lines of the diff, such as {@code retention.ms: 1d -> 3d}
 * @param losses the data, access or guarantees that it may lose; empty unless it is destructive
 * @param origin the file and the line of the declaration; empty for a deletion
 */
public record Change(
    Action action,
    Kind kind,
    String name,
    List<String> details,
    List<String> losses,
    String origin,
    Step step) {

  /**
   * Sorts by dependency. Sources write the topics that SQL reads, and sinks read its results.
   * Deletions come last, so that nothing is deleted if its replacement fails.
   */
  public static final Comparator<Change> ORDER = Comparator.comparingInt(Change::stage);

  /** The effect on a resource. */
  public enum Action {
    CREATE,
    UPDATE,
    DELETE
  }

  /** Returns the deletion of a resource. */
  public static Change deletion(Kind kind, String name, String loss, Step step) {
    return new Change(Action.DELETE, kind, name, List.of(), List.of(loss), "", step);
  }

  public boolean isDestructive() {
    return !losses.isEmpty();
  }

  /** Returns the position in a plan. The changes of a stage have one type of step and one kind. */
  public int stage() {
    return switch (step) {
      case Step.CreateTopic _ -> 0;
      case Step.Configure _ when action == Action.DELETE -> 21;
      case Step.Configure _ -> kind == Kind.TOPIC ? 1 : 10;
      case Step.AddPartitions _ -> 2;
      case Step.SetReplicas _ -> 3;
      case Step.SetCompatibility _ -> 4;
      case Step.Register _ -> 5;
      case Step.SetPassword _ -> 6;
      // An exception to a new grant takes effect before the grant, and ends after it.
      case Step.AddAcl(Acl acl) -> acl.permission() == AclPermissionType.DENY ? 7 : 8;
      case Step.RemoveAcl(Acl acl) -> acl.permission() == AclPermissionType.DENY ? 27 : 26;
      case Step.SetQuotas _ -> action == Action.DELETE ? 22 : 9;
      case Step.ApplyPipeline pipeline -> pipeline.readsTopics() ? 13 : 11;
      case Step.ApplySql _ -> 12;
      case Step.RemovePipeline _ -> 20;
      case Step.DeleteSubject _ -> 23;
      case Step.DeleteTopic _ -> 24;
      case Step.DeleteUser _ -> 25;
    };
  }
}
