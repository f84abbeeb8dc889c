package dev.vertxmesh.runtime.arbitration;

import static java.time.Duration.ofSeconds;

import dev.vertxmesh.runtime.arbitration.ArbiterRecord.Stamp;
import dev.vertxmesh.runtime.arbitration.Member.Group;
import dev.vertxmesh.runtime.arbitration.Member.Role;
import java.util.function.Consumer;
import java.util.stream.Stream;

/** Records of an arbiter that a test writes by hand. */
final class SampleRecords {

  static final Timing TIMING = new Timing(ofSeconds(15));

  private SampleRecords() {}

  /** A trusted record of active members, each with its first renewal. */
  static ArbiterRecord of(String... nodes) {
    return next(
        ArbiterRecord.ABSENT,
        draft -> {
          draft.era = "first";
          Stream.of(nodes).forEach(node -> draft.put(member(node, Role.ACTIVE)));
        });
  }

  static Member member(String node, Role role) {
    return new Member(
        node,
        node,
        "pod-" + node,
        15_000,
        role,
        1,
        0,
        "first",
        new Group(1, node),
        VoteStatus.NONE);
  }

  /** The next write of another JVM, which has no doubt. */
  static ArbiterRecord next(ArbiterRecord record, Consumer<Draft> edit) {
    Draft draft = new Draft(record);
    edit.accept(draft);
    long serial = record.stamp().serial() + 1;
    return draft.build(new Stamp(serial, "other", 0, true), "roster" + serial);
  }

  static ArbiterRecord withJob(ArbiterRecord record, String name, String text) {
    return next(record, draft -> draft.edit(texts -> texts.put(name, text)));
  }
}
