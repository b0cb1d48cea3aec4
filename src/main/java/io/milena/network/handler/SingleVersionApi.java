package io.milena.network.handler;

/** The base class of an inter-node API that supports exactly one version. */
public abstract class SingleVersionApi implements PrivateApi {

  private final short key;
  private final String name;
  private final short version;
  private final AccessLevel accessLevel;

  protected SingleVersionApi(short key, String name, short version, AccessLevel accessLevel) {
    this.key = key;
    this.name = name;
    this.version = version;
    this.accessLevel = accessLevel;
  }

  @Override
  public final short key() {
    return key;
  }

  @Override
  public final String name() {
    return name;
  }

  @Override
  public final short minVersion() {
    return version;
  }

  @Override
  public final short maxVersion() {
    return version;
  }

  @Override
  public final AccessLevel accessLevel() {
    return accessLevel;
  }
}
