package io.milena.common;

/** The error for the data of releases 0.1.0 to 0.3.0, whose formats are no longer supported. */
public final class OldRelease {

  private OldRelease() {}

  /**
   * Returns the problem and its remedy.
   *
   * @param location the directory or bucket that holds the data
   */
  public static String rejection(String location) {
    return location
        + " was written by Milena 0.3.0 or earlier. This release cannot read it and has not"
        + " modified it. Run the old cluster with its own release, start a new cluster on empty"
        + " storage, and migrate the topics and groups with a cluster link (bin/milena link). See"
        + " docs/operations/upgrade.md";
  }
}
