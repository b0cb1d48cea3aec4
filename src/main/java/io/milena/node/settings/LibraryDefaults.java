package io.milena.node.settings;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import com.typesafe.config.ConfigRenderOptions;
import com.typesafe.config.ConfigResolveOptions;
import java.io.IOException;
import java.net.URL;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collections;
import java.util.Enumeration;
import java.util.List;

/**
 * The class loader through which the node's configuration and Akka load the libraries' default
 * settings. Each library has its own {@code reference.conf}. Finding and reading those twenty files
 * opens every jar, which takes a tenth of the startup time. The build therefore merges them into
 * one file, which this class loader returns instead. In a build without Maven that file is missing,
 * and the individual files are used.
 *
 * <p>It also hides the jars' manifests. Akka reads all of them on every start to warn about mixed
 * module versions, which the build already rules out.
 */
public final class LibraryDefaults extends ClassLoader {

  public static final LibraryDefaults INSTANCE = new LibraryDefaults();

  private static final String EACH = "reference.conf";
  private static final String TOGETHER = "library-defaults.conf";
  private static final String MANIFEST = "META-INF/MANIFEST.MF";

  static {
    registerAsParallelCapable();
  }

  private LibraryDefaults() {
    super(LibraryDefaults.class.getClassLoader());
  }

  @Override
  public Enumeration<URL> getResources(String name) throws IOException {
    if (name.equals(MANIFEST)) {
      return Collections.emptyEnumeration();
    }
    URL together = name.equals(EACH) ? getResource(TOGETHER) : null;
    return together == null ? super.getResources(name) : Collections.enumeration(List.of(together));
  }

  /**
   * Writes the merged file. The build runs this method.
   *
   * @param arguments the directory of the compiled classes
   */
  public static void main(String[] arguments) throws IOException {
    Config defaults =
        ConfigFactory.parseResources(EACH)
            .resolve(ConfigResolveOptions.defaults().setUseSystemEnvironment(false));
    Files.writeString(
        Path.of(arguments[0], TOGETHER), defaults.root().render(ConfigRenderOptions.concise()));
  }
}
