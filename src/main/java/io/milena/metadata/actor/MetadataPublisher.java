package io.milena.metadata.actor;

import io.milena.metadata.command.MetadataService.MetadataListener;
import io.milena.metadata.image.MetadataDelta;
import io.milena.metadata.image.MetadataImage;
import io.milena.metadata.image.MetadataReplay;
import java.util.ArrayList;
import java.util.List;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Holds this node's latest metadata image and notifies listeners when it changes. {@link
 * MetadataQuorum} publishes images, and any thread may read them or subscribe.
 *
 * <p>One lock orders publications and subscriptions, so that a listener sees each change exactly
 * once. The lock is held while listeners run, so they must not wait for the metadata quorum.
 */
public final class MetadataPublisher {

  private static final Logger LOG = LoggerFactory.getLogger(MetadataPublisher.class);

  private final List<MetadataListener> listeners = new ArrayList<>();
  private volatile MetadataImage image = MetadataImage.EMPTY;

  /** Returns the latest image, which is never null. */
  public MetadataImage image() {
    return image;
  }

  /**
   * Registers a listener for all subsequent changes. Unless the image is still empty, the listener
   * is first called on this thread with the entire current image.
   */
  public synchronized void subscribe(MetadataListener listener) {
    if (image.appliedIndex() > 0) {
      invoke(listener, listener, MetadataReplay.everything(image), image);
    }
    listeners.add(listener);
  }

  /** Removes a listener, which is not called after this method returns. */
  public synchronized void unsubscribe(MetadataListener listener) {
    listeners.remove(listener);
  }

  /**
   * Makes an image visible, then notifies the listeners. An image that is not newer is ignored,
   * because a restarted member replays entries that were already published.
   */
  synchronized void publish(MetadataDelta delta, MetadataImage next) {
    if (next.appliedIndex() <= image.appliedIndex()) {
      return;
    }
    for (MetadataListener listener : listeners) {
      invoke(listener, listener::prepare, delta, next);
    }
    image = next;
    for (MetadataListener listener : listeners) {
      invoke(listener, listener, delta, next);
    }
  }

  /**
   * Calls a listener and logs its failure, so that the other listeners and the quorum member are
   * not affected.
   *
   * @param listener the listener to name in the log
   * @param callback the method of that listener to invoke
   */
  private static void invoke(
      MetadataListener listener,
      MetadataListener callback,
      MetadataDelta delta,
      MetadataImage image) {
    try {
      callback.onImage(delta, image);
    } catch (RuntimeException e) {
      LOG.error(
          "Metadata listener {} failed on image {}. Its state may be stale until the node is"
              + " restarted",
          listener,
          image.appliedIndex(),
          e);
    }
  }
}
