package dev.vertxmesh.javaagent.port;

import java.io.FileDescriptor;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/**
 * The connections of servers whose protocol the agent does not know. It guesses from the direction
 * of their traffic: one that was last read from has a request open.
 */
public final class Conversations {

  private final Map<FileDescriptor, Conversation> open = new ConcurrentHashMap<>();
  private int polls;

  private static final class Conversation {
    volatile boolean unanswered;
    volatile boolean active;

    /** Whether a request has begun since the last poll. */
    volatile boolean asked;

    int quietPolls;
    boolean done;
  }

  Conversations() {}

  void add(FileDescriptor socket) {
    open.put(socket, new Conversation());
  }

  void remove(FileDescriptor socket) {
    open.remove(socket);
  }

  void onTraffic(FileDescriptor socket, boolean inbound) {
    Conversation conversation = open.isEmpty() ? null : open.get(socket);
    if (conversation != null) {
      if (conversation.unanswered != inbound) {
        conversation.unanswered = inbound;
        if (inbound && !conversation.asked) {
          conversation.asked = true;
        }
      }
      if (!conversation.active) {
        conversation.active = true;
      }
    }
  }

  /**
   * Whether the requests that began before or during the linger are answered. A client that keeps
   * sending new ones is left to the application's own shutdown. For one thread only.
   *
   * @param lingerPolls after so many calls without traffic a connection is idle
   */
  public boolean poll(int lingerPolls) {
    polls++;
    boolean drained = true;
    for (Conversation conversation : open.values()) {
      conversation.quietPolls = conversation.active ? 0 : conversation.quietPolls + 1;
      conversation.done |= conversation.asked && polls > lingerPolls + 1;
      conversation.active = false;
      conversation.asked = false;
      drained &=
          conversation.done || (!conversation.unanswered && conversation.quietPolls > lingerPolls);
    }
    return drained;
  }
}
