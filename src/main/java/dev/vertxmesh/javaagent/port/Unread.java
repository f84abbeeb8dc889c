package dev.vertxmesh.javaagent.port;

import dev.vertxmesh.serving.Recorder;

/**
 * Estimates the requests of a connection whose protocol is not parsed. It counts one for each turn,
 * which is what the client sends between two writes of the server. The first turns are counted
 * late, because they may be the handshake of a protocol that is recorded.
 */
public final class Unread {

  private static final int TLS_HANDSHAKE = 0x16;
  private static final int HANDSHAKE_TURNS = 4;

  /** For a client that is never answered, this many reads count as another turn. */
  private static final int READS_PER_TURN = 16;

  private final Recorder recorder;
  private final int handshake;
  private long turns;
  private long counted;
  private long reads;

  /**
   * The client's {@code firstByte} distinguishes TLS and the preface of HTTP/2 from other
   * protocols.
   */
  public Unread(Recorder recorder, int firstByte) {
    this.recorder = recorder;
    this.handshake = firstByte == TLS_HANDSHAKE || firstByte == 'P' ? HANDSHAKE_TURNS : 0;
  }

  public void onRead() {
    if (reads++ % READS_PER_TURN == 0) {
      count();
      turns++;
    }
  }

  public void onWrite() {
    reads = 0;
    count();
  }

  /** A short connection counts once, unless its client has left after the first turn. */
  public void onClose() {
    count();
    if (counted == 0 && turns > 1) {
      recorder.unread();
    }
  }

  private void count() {
    for (; counted < turns - handshake; counted++) {
      recorder.unread();
    }
  }
}
