package dev.vertxmesh.service;

import static org.assertj.core.api.Assertions.assertThat;

import dev.vertxmesh.protocol.HostMessages.HostState;
import dev.vertxmesh.protocol.Json;
import io.vertx.core.json.JsonObject;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class MemoryAdviceTest {

  private static final long GIB = 1L << 30;

  /** A host of 8 GiB, where another service claims 2 GiB, and each replica of the shop 1 GiB. */
  private static JsonObject host(int replicas) {
    List<JsonObject> procs =
        IntStream.range(0, replicas)
            .mapToObj(
                rank ->
                    JsonObject.of(
                        "id",
                        "p" + rank,
                        "mesh",
                        "shop-procs",
                        "rank",
                        rank,
                        "incarnation",
                        1,
                        "status",
                        "running"))
            .toList();
    JsonObject heaps = JsonObject.of("mail", 2 * GIB, "shop", replicas * GIB);
    return JsonObject.of(
            "name", "alpha", "pid", 1, "stopping", false, "max-procs", 64, "procs", procs)
        .put("memory", JsonObject.of("total-bytes", 8 * GIB, "heap-bytes", heaps));
  }

  private static String advice(int replicas, int gibibytes, JsonObject... hosts) {
    List<HostState> states =
        List.of(hosts).stream()
            .map(host -> Json.readLenient(HostState.class, host.encode()))
            .toList();
    return MemoryAdvice.ofService("shop", replicas, gibibytes * GIB, states).orElse("");
  }

  @Test
  void eachHeapMustFitOnOneHost() {
    assertThat(advice(4, 3, host(0), host(0))).isEmpty();
    assertThat(advice(3, 4, host(0), host(0)))
        .contains("only 2 of the 3 replicas of shop, at 4.0 GiB each");
  }

  @Test
  void anUpdateReplacesTheHeapsOfItsServiceOnTheirHosts() {
    assertThat(advice(2, 3, host(2))).isEmpty();
    assertThat(advice(1, 4, host(2))).isEmpty();
    assertThat(advice(2, 4, host(2), host(0)))
        .contains("host alpha add up to 10.0 GiB, with only 8.0 GiB");
  }

  @Test
  void aHostOfAnEarlierReleaseMayHaveRoom() {
    assertThat(advice(9, 4, host(0), host(0).putNull("memory"))).isEmpty();
  }
}
