package dev.vertxmesh.model.verdict;

import dev.vertxmesh.model.verdict.SequentialTest.Counts;

/**
 * Tests one way in which the new version may be worse, such as errors or latency. Bad requests only
 * raise a suspicion, because they may all come from one faulty client. For proof, each connection
 * counts once, by its first request. A new connection reaches either version by chance, so a faulty
 * client affects both equally.
 */
final class Symptom {

  /** Whether the symptom counts against the version, or may be due to a cold JVM. */
  enum Status {
    CONFIRMED,
    /** The symptom may be temporary, so the trial waits for it to disappear. */
    PENDING,
    /** It has outlasted the warm-up, but a new replica of the old version would have it too. */
    TOLERATED,
    RESOLVED
  }

  private static final int CONNECTION_TEST_PERSISTENCE = 2;
  private static final double STANDARD_DEVIATIONS = 2.5;

  private final double tolerance;
  private final int persistence;
  private SequentialTest requests;
  private SequentialTest connections;
  private Status status = Status.CONFIRMED;

  /** The new version's bad connections in excess of its expected share; its variance follows. */
  private double surplus;

  private double variance;

  /** The parameters are those of {@link SequentialTest}. */
  Symptom(double tolerance, int persistence) {
    this.tolerance = tolerance;
    this.persistence = persistence;
    reset();
  }

  private void reset() {
    surplus = 0;
    variance = 0;
    requests = new SequentialTest(tolerance, persistence);
    connections = new SequentialTest(tolerance, CONNECTION_TEST_PERSISTENCE);
  }

  /**
   * Adds one period. {@code newReplicaShare} is the fraction of replicas that ran the new version.
   */
  void add(Counts served, Counts firsts, double newReplicaShare) {
    requests.add(served);
    connections.add(firsts);
    long bad = firsts.oldBad() + firsts.newBad();
    surplus += firsts.newBad() - newReplicaShare * bad;
    variance += newReplicaShare * (1 - newReplicaShare) * bad;
  }

  void status(Status next) {
    status = next;
  }

  /**
   * Discards the counts of a symptom that was attributed to warm-up, so that they do not count
   * against the next replica.
   */
  void onNewReplica() {
    if (status != Status.CONFIRMED && requests.isLikelyWorse()) {
      reset();
    }
  }

  Counts total() {
    return requests.total();
  }

  /** The share of bad requests up to which the new version is as good as the old one. */
  double tolerated() {
    return tolerance + (double) total().oldBad() / Math.max(1, total().oldAll());
  }

  /**
   * Whether both the requests and the connections show that the new version is worse. It must also
   * have more than its share of the bad connections, because the unused connections of a pool make
   * the old version look better than it is.
   */
  boolean isWorse(double falseAlarms) {
    return status == Status.CONFIRMED
        && requests.isWorse(falseAlarms)
        && connections.isWorse(falseAlarms)
        && surplus >= STANDARD_DEVIATIONS * Math.sqrt(variance);
  }

  /** Whether the requests are worse, but that is either unconfirmed by connections or excused. */
  boolean isUnproven(double falseAlarms) {
    return status != Status.RESOLVED && requests.isWorse(falseAlarms);
  }

  boolean isLikelyWorse() {
    return status == Status.CONFIRMED && requests.isLikelyWorse();
  }

  boolean isSuspect() {
    return status == Status.CONFIRMED && requests.isSuspect();
  }

  boolean isAwaited() {
    return status == Status.PENDING && requests.isSuspect();
  }
}
