package dev.vertxmesh.registry;

import static dev.vertxmesh.node.TestCluster.await;
import static org.assertj.core.api.Assertions.assertThat;

import com.hazelcast.core.HazelcastJsonValue;
import dev.vertxmesh.node.TestCluster;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("slow")
class LeaseMapTest {

  private static final Duration HOUR = Duration.ofHours(1);
  private static final Remnant REMNANT =
      new Remnant("alpha", "node", List.of("proc"), true, false, false, HOUR);

  @AutoClose private static final TestCluster CLUSTER = TestCluster.of(1);

  private final Leases leases = Registry.of(CLUSTER.node(0)).leases();

  @Test
  void entryExpiresAlsoIfItsLeaseIsShorterThanASecond() {
    Promise<LeaseRecord> expired = Promise.promise();
    LeaseRecord record =
        new LeaseRecord("brief", 1, Duration.ofMillis(300), List.of("page"), List.of());
    await(leases.onExpiry(expired::tryComplete));
    await(leases.renew(record));

    assertThat(await(expired.future())).isEqualTo(record);
    assertThat(await(leases.get("brief"))).isEmpty();
  }

  @Test
  void procReachesTheMapThroughItsHostAndRemovesOnlyItsOwnEpoch() {
    Vertx proc = CLUSTER.attachProc("p");
    try {
      Leases remote = Registry.of(proc).leases();
      LeaseRecord record = new LeaseRecord("shop", 2, HOUR, List.of(), List.of(REMNANT));
      await(remote.renew(record));
      await(remote.remove(new LeaseRecord("shop", 1, HOUR, List.of(), List.of())));

      Leases.Entry entry = await(remote.get("shop")).orElseThrow();
      assertThat(entry.record()).isEqualTo(record);
      assertThat(entry.left()).isBetween(HOUR.minusMinutes(5), HOUR);

      await(remote.remove(record));
      assertThat(await(leases.get("shop"))).isEmpty();
    } finally {
      await(proc.close());
    }
  }

  @Test
  void foreignValueOrLaterFormatCountsAsMissing() {
    LeaseRecord later =
        new LeaseRecord(LeaseRecord.FORMAT + 1, "odd", 1, HOUR, List.of(), Optional.empty());
    for (Object value : List.of("text", new HazelcastJsonValue("{}"), MemberMap.encode(later))) {
      Registry.hazelcast(CLUSTER.node(0)).getMap(LeaseMap.NAME).set("odd", value);
      assertThat(await(leases.get("odd"))).isEmpty();
    }
  }
}
