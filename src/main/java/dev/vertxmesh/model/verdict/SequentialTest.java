package dev.vertxmesh.model.verdict;

import java.util.Arrays;
import java.util.stream.IntStream;

/**
 * Tests whether the requests of the new version are bad more often than those of the old one.
 *
 * <p>Requests are compared in <em>blocks</em> that both versions served at the same time, so an
 * outage affects both equally, however the traffic is divided. If the versions are equally good,
 * the number of a block's bad requests that hit the new version follows the hypergeometric
 * distribution. Each block multiplies the {@linkplain #evidence() evidence} by a likelihood ratio
 * whose mean is then at most 1. By Ville's inequality the evidence ever reaches {@code 1 / a} with
 * a probability of at most {@code a}, however often it is looked at.
 */
final class SequentialTest {

  /** The alternative hypotheses: the factors by which the odds of a bad request may have risen. */
  private static final double[] ODDS_RATIOS = {2, 5, 30, 1_000};

  private static final int MIN_BLOCK_SIZE = 8;

  /**
   * The maximum number of one version's requests that wait to be matched. Older ones are no longer
   * concurrent.
   */
  private static final int MAX_UNMATCHED = 16;

  /**
   * The limit of one block's likelihood ratio. Replicas are sampled some milliseconds apart, which
   * can make a single block misleadingly strong.
   */
  private static final double MAX_BLOCK_RATIO = 500;

  private static final double LIKELY_EVIDENCE = 20;

  /** The limit of the evidence, which keeps it finite after a long run of bad blocks. */
  private static final double MAX_EVIDENCE = 1e100;

  private final double tolerance;
  private final int persistence;
  private final double[] evidence = new double[ODDS_RATIOS.length];
  private Counts total = Counts.NONE;
  private Counts open = Counts.NONE;
  private int blocks;
  private int worseBlocks;

  /** The requests of both versions, and how many of them were bad. */
  record Counts(long oldBad, long oldAll, long newBad, long newAll) {

    static final Counts NONE = new Counts(0, 0, 0, 0);

    Counts plus(Counts other) {
      return new Counts(
          oldBad + other.oldBad,
          oldAll + other.oldAll,
          newBad + other.newBad,
          newAll + other.newAll);
    }

    boolean hasBoth() {
      return oldAll > 0 && newAll > 0;
    }

    /** By how much the share of bad requests is higher in the new version. */
    double excess() {
      return hasBoth() ? (double) newBad / newAll - (double) oldBad / oldAll : 0;
    }
  }

  /**
   * Creates a test without data.
   *
   * @param tolerance the smallest {@linkplain Counts#excess excess} that matters
   * @param persistence the number of blocks that must show that excess
   */
  SequentialTest(double tolerance, int persistence) {
    this.tolerance = tolerance;
    this.persistence = persistence;
  }

  /** Adds the request counts of one period. */
  void add(Counts period) {
    total = total.plus(period);
    if (!open.hasBoth() && open.oldAll + open.newAll > MAX_UNMATCHED) {
      open = Counts.NONE;
    }
    open = open.plus(period);
    if (open.hasBoth() && open.oldAll + open.newAll >= MIN_BLOCK_SIZE) {
      for (int index = 0; index < evidence.length; index++) {
        evidence[index] = withOpenBlock(index);
      }
      blocks++;
      worseBlocks += open.excess() >= tolerance ? 1 : 0;
      open = Counts.NONE;
    }
  }

  Counts total() {
    return total;
  }

  /** Whether the new version is worse, at the given false-alarm probability. */
  boolean isWorse(double falseAlarms) {
    return total.excess() >= tolerance
        && worseBlocks >= persistence
        && evidence() * falseAlarms >= 1;
  }

  /** Whether the new version looks worse, so that more requests are worth waiting for. */
  boolean isSuspect() {
    return total.excess() >= tolerance && provisional() > 1;
  }

  /**
   * Whether this test's result is strong enough to report, once another test has shown that the
   * version is worse.
   */
  boolean isLikelyWorse() {
    return total.excess() >= tolerance && provisional() > LIKELY_EVIDENCE;
  }

  private double provisional() {
    return IntStream.range(0, evidence.length).mapToDouble(this::withOpenBlock).sum()
        / evidence.length;
  }

  private double evidence() {
    return Arrays.stream(evidence).sum() / evidence.length;
  }

  /**
   * Returns the evidence for one odds ratio, including the incomplete block. A fault may begin in
   * any block, so the initial weight of 1 is spread over all blocks.
   */
  private double withOpenBlock(int index) {
    double priorWeight = 1.0 / ((blocks + 1.0) * (blocks + 2.0));
    double ratio = Math.min(MAX_BLOCK_RATIO, likelihoodRatio(open, ODDS_RATIOS[index]));
    return Math.min(MAX_EVIDENCE, (evidence[index] + priorWeight) * ratio);
  }

  /**
   * The probability of the block under Fisher's noncentral hypergeometric distribution, divided by
   * its probability under the central one.
   */
  private static double likelihoodRatio(Counts block, double odds) {
    long bad = block.oldBad + block.newBad;
    long minNewBad = Math.max(0, bad - block.oldAll);
    long maximum = Math.min(bad, block.newAll);
    if (minNewBad == maximum) {
      return 1;
    }
    double logOdds = Math.log(odds);
    double logTerm = 0;
    double central = 0;
    double noncentral = (minNewBad - block.newBad) * logOdds;
    for (long k = minNewBad; k < maximum; k++) {
      logTerm +=
          Math.log((double) (block.newAll - k) * (bad - k))
              - Math.log((k + 1.0) * (block.oldAll - bad + k + 1));
      central = logSum(central, logTerm);
      noncentral = logSum(noncentral, logTerm + (k + 1 - block.newBad) * logOdds);
    }
    return Math.exp(central - noncentral);
  }

  private static double logSum(double first, double second) {
    return Math.max(first, second) + Math.log1p(Math.exp(-Math.abs(first - second)));
  }
}
