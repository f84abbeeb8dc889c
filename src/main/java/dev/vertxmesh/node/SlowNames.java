package dev.vertxmesh.node;

import com.hazelcast.config.Config;
import com.hazelcast.config.TcpIpConfig;
import dev.vertxmesh.runtime.PeriodicTask.Ticker;
import java.time.Duration;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.Supplier;

/** Measures the DNS lookups of member names, because a join waits for each of them. */
final class SlowNames {

  private static final Duration SLOW = Duration.ofSeconds(1);
  private static final String KEY = "mesh.cluster.lookup";

  /** The slowest lookup, or the one in progress. */
  private record LookUp(String name, Supplier<Duration> time) {}

  private SlowNames() {}

  /** Resolves each name, so that Hazelcast finds it in the JVM's DNS cache. Blocks. */
  static void ask(Config config, Consumer<String> resolver, Ticker ticker) {
    TcpIpConfig tcp = config.getNetworkConfig().getJoin().getTcpIpConfig();
    if (!tcp.isEnabled()) {
      return;
    }
    List<String> names =
        tcp.getMembers().stream()
            .filter(MemberNames::isName)
            .map(MemberNames::hostOf)
            .distinct()
            .toList();
    LookUp slowest = new LookUp("", () -> Duration.ZERO);
    for (String name : names) {
      Duration startTime = ticker.now();
      config.getUserContext().put(KEY, new LookUp(name, () -> ticker.now().minus(startTime)));
      resolver.accept(name);
      Duration time = ticker.now().minus(startTime);
      slowest = time.compareTo(slowest.time().get()) > 0 ? new LookUp(name, () -> time) : slowest;
      config.getUserContext().put(KEY, slowest);
    }
  }

  /** Describes the slowest lookup; empty if none was slow. */
  static String slowest(Config config) {
    return config.getUserContext().get(KEY) instanceof LookUp one
            && one.time().get().compareTo(SLOW) >= 0
        ? "the DNS took %s ms for the name %s".formatted(one.time().get().toMillis(), one.name())
        : "";
  }
}
