package io.milena.common;

import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.util.Optional;
import java.util.Properties;

/**
 * Identifies a build of Milena.
 *
 * @param version the version; empty if the classes do not come from a jar that Maven built
 * @param commit the Git commit ID; empty if the sources were not in a Git repository
 * @param isModified whether the sources had uncommitted changes
 */
public record BuildInfo(Optional<String> version, Optional<String> commit, boolean isModified) {

  private static final int SHORT_COMMIT_LENGTH = 12;

  /** Returns the information that Maven recorded in the jar. */
  public static BuildInfo current() {
    Properties git = new Properties();
    try (InputStream in = BuildInfo.class.getResourceAsStream("git.properties")) {
      if (in != null) {
        git.load(in);
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    return new BuildInfo(
        Optional.ofNullable(BuildInfo.class.getPackage().getImplementationVersion()),
        Optional.ofNullable(git.getProperty("git.commit.id")),
        Boolean.parseBoolean(git.getProperty("git.dirty")));
  }

  /** Returns a description such as {@code Milena 1.2.3 (commit 2ae53b56c0de)}. */
  public String describe() {
    String source =
        commit
            .map(id -> id.substring(0, Math.min(id.length(), SHORT_COMMIT_LENGTH)))
            .map(id -> id + (isModified ? ", with uncommitted changes" : ""))
            .orElse("unknown");
    return "Milena %s (commit %s)".formatted(version.orElse("development build"), source);
  }
}
