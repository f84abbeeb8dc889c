package dev.vertxmesh.platform;

import io.vertx.core.eventbus.Message;

/** What its sender may do with a {@link DirectMessage}, whose other methods are those of Vert.x. */
public interface LocalMessage {

  /** The sender's side of a message. */
  interface Request extends Codecs.Wrapper {
    boolean expectsReply();

    /** Takes the first reply, whose body may change once this returns. */
    void onReply(Codecs.Reply reply);
  }

  /** Whether any message is a request. This is cheaper than asking for its reply address. */
  static boolean expectsReply(Message<?> message) {
    return message instanceof LocalMessage local
        ? local.expectsReply()
        : message.replyAddress() != null;
  }

  boolean expectsReply();

  /** Queues this message for the only one of {@code consumers}, without running its handler. */
  void deliverTo(Iterable<?> consumers);

  /** Ignores all further replies. Returns false if it did so already. */
  boolean close();
}
