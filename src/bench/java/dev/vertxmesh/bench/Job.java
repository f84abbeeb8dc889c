package dev.vertxmesh.bench;

/** A benchmark. It warms up, and measures the product and its floor in the same run. */
interface Job {

  /** Its key in JSON reports, such as {@code J11}. The command accepts it in place of the label. */
  String id();

  /** Its name in the command and the manual, such as {@code restart}. */
  String label();

  /** What is measured, in a few words. */
  String title();

  /** Runs on a thread of its own, which may wait. What it throws fails this job alone. */
  void run(Run run) throws Exception;
}
