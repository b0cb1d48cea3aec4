import java.nio.file.Path;
import java.util.List;
import org.opensearch.Version;
import org.opensearch.common.settings.Settings;
import org.opensearch.env.Environment;
import org.opensearch.node.Node;
import org.opensearch.plugins.PluginInfo;
import org.opensearch.transport.Netty4ModulePlugin;

/** Runs a single OpenSearch node on the loopback interface. Arguments: DIRECTORY PORT. */
public final class SearchServer extends Node {

  private SearchServer(Environment environment, PluginInfo http) {
    super(environment, List.of(http), true);
  }

  public static void main(String[] arguments) throws Exception {
    Settings settings =
        Settings.builder()
            .put("path.home", arguments[0])
            .put("http.port", arguments[1])
            .put("network.host", "127.0.0.1")
            .put("transport.port", 0)
            .put("node.name", "example")
            .put("discovery.type", "single-node")
            .put("cluster.routing.allocation.disk.threshold_enabled", false)
            .build();
    String netty = Netty4ModulePlugin.class.getName();
    PluginInfo http =
        new PluginInfo(netty, "HTTP", "1", Version.CURRENT, "21", netty, null, List.of(), false);
    new SearchServer(new Environment(settings, Path.of(arguments[0])), http).start();
    System.out.println("ready");
    Thread.currentThread().join();
  }
}
