package dev.vertxmesh.model;

/**
 * Why a message or a command has failed. The kind does not say whether a retry is safe: a message
 * can time out before it is sent, or after it was processed. Later releases may add kinds.
 */
public enum FailureKind {
  /**
   * The actor called {@code message.fail}, or a command was rejected. The error code comes from
   * that actor or rejection.
   */
  REFUSED,
  /** The actor threw an uncaught exception before it replied. */
  THREW,
  /** No answer arrived in time. */
  TIMEOUT,
  /** The inbox of the rank, or the queue of the sender, is full. */
  BUSY,
  /** The rank has failed or stopped, is restarting, or no longer exists. */
  RANK_DOWN,
  /** The proc, the controller or the cluster cannot be reached. */
  UNREACHABLE,
  /** A majority of the hosts is needed, and does not answer. */
  NO_QUORUM,
  /** The actor has no consumer at its inbox address. */
  NO_CONSUMER,
  /** The request or its reply cannot be encoded, decoded or converted to the expected type. */
  CODEC,
  /** Any other reason, including one that a node of another release does not name. */
  OTHER
}
