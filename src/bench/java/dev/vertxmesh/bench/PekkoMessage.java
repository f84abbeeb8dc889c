package dev.vertxmesh.bench;

import java.nio.ByteBuffer;
import java.util.List;
import org.apache.pekko.actor.typed.ActorRef;

/** What the actors of {@link PekkoNode}s tell each other. */
interface PekkoMessage {

  /**
   * To a node: an actor shall throw.
   *
   * @param subscriber who is told of it; all subscribers of the topic if null
   */
  record Throw(int actor, ActorRef<PekkoMessage> subscriber) implements PekkoMessage {}

  /** An order, which its receiver returns. */
  record Purchase(Purchases.Order order, ActorRef<PekkoMessage> from) implements PekkoMessage {}

  /** An actor has failed. */
  interface Failure extends PekkoMessage {
    /** The message of its exception. */
    String cause();
  }

  record Failed(String cause) implements Failure {}

  record FailedWithTrace(String cause, String type, List<String> stack) implements Failure {}

  /** To a node: spawn so many actors, in place of those that you have. */
  record Spawn(int actors, ActorRef<PekkoMessage> owner) implements PekkoMessage {}

  /** All of them run. */
  record Spawned() implements PekkoMessage {}

  record Ping(ActorRef<PekkoMessage> from) implements PekkoMessage {}

  /** A node sends the content back. */
  record Echo(long sentAt, String text, ByteBuffer bytes, ActorRef<PekkoMessage> from)
      implements PekkoMessage {}

  /** To a durable wallet, whose state then has a note of so many characters. */
  record Deposit(int characters, ActorRef<Long> from) implements PekkoMessage {}

  record Balance(long cents, String note) implements PekkoMessage {}

  record Pong() implements PekkoMessage {}

  record GetPid(ActorRef<Long> from) implements PekkoMessage {}

  record Stop() implements PekkoMessage {}
}
