package dev.vertxmesh.javaagent.netty;

import dev.vertxmesh.serving.Call;
import io.netty.channel.Channel;
import java.time.Duration;

/** An unknown protocol: a connection that was last read from is taken to have a request open. */
final class Tcp implements Protocol {

  private final ShutdownHandler application;
  private boolean unanswered;

  Tcp(Channel channel) {
    this.application = new ShutdownHandler(channel);
  }

  @Override
  public Call onRead(Object message) {
    unanswered = true;
    return null;
  }

  @Override
  public void onWrite(Object message) {
    unanswered = false;
  }

  @Override
  public int openRequests() {
    return unanswered ? 1 : 0;
  }

  @Override
  public boolean drain(boolean idle, boolean lingered, Duration left) {
    return !application.takesOver(left) && idle;
  }
}
