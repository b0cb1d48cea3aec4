package io.milena.connect;

import io.milena.connect.cli.ConnectCommand;
import io.milena.connect.http.PipelineEndpoints;
import io.milena.feature.Feature;
import io.milena.feature.NodeServices;
import io.milena.http.Endpoint;
import io.milena.http.port.HttpServices;
import java.util.List;
import picocli.CommandLine;

/** Manages Connect workers and their pipelines. The workers are separate processes. */
public final class ConnectFeature implements Feature {

  @Override
  public void addCommands(CommandLine milena) {
    milena.addSubcommand(ConnectCommand.class);
  }

  @Override
  public Service create(NodeServices node) {
    return new Service() {
      @Override
      public List<Endpoint> endpoints(HttpServices http) {
        return new PipelineEndpoints(http).endpoints();
      }
    };
  }
}
