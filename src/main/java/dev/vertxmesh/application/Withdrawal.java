package dev.vertxmesh.application;

/** What becomes of a job's claims and its pause when the last JVM withdraws the job. */
public enum Withdrawal {
  /** They are deleted, because the application has asked for the withdrawal. */
  FINAL,
  /** They are kept, as at a shutdown, because a framework has undeployed all verticles. */
  TEMPORARY
}
