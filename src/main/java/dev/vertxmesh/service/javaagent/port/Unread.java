package dev.vertxmesh.service.javaagent.port;

import dev.vertxmesh.service.serving.Recorder;

/**
 * Estimates the requests of a connection whose protocol is not parsed. It counts one request per
 * turn: the client's data between two writes of the server. Counting lags behind, because the first
 * turns may be the handshake of a protocol whose requests are recorded elsewhere.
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

  /**
   * Counts a connection that closes within the handshake turns as one request, provided that it had
   * more than one turn.
   */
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
