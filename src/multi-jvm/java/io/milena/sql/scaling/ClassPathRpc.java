package io.milena.sql.scaling;

import java.util.ServiceLoader;
import org.apache.flink.configuration.Configuration;
import org.apache.flink.runtime.rpc.RpcSystem;
import org.apache.flink.runtime.rpc.RpcSystemLoader;

/**
 * Takes Flink's RPC system from the class path, because Maven Central has no Flink distribution.
 */
public final class ClassPathRpc implements RpcSystemLoader {

  @Override
  public int getLoadPriority() {
    return 0;
  }

  @Override
  public RpcSystem loadRpcSystem(Configuration settings) {
    return ServiceLoader.load(RpcSystem.class).findFirst().orElseThrow();
  }
}
