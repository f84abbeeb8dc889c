package dev.vertxmesh.platform;

/** What its sender may do with a {@link DirectMessage}, whose other methods are those of Vert.x. */
public interface LocalMessage {

  /** Queues this message for the only one of {@code consumers}, without running its handler. */
  void deliverTo(Iterable<?> consumers);

  /** Ignores all further replies. Returns false if it did so already. */
  boolean close();
}
