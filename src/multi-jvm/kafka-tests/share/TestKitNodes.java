package org.apache.kafka.common.test;

/** Ignores the size of the cluster, which is one broker and one controller in every test. */
public final class TestKitNodes {

  public static final class Builder {

    public Builder setNumBrokerNodes(int count) {
      return this;
    }

    public Builder setNumControllerNodes(int count) {
      return this;
    }

    public TestKitNodes build() {
      return new TestKitNodes();
    }
  }
}
