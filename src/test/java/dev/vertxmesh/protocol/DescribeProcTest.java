package dev.vertxmesh.protocol;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.vertxmesh.model.verdict.Evidence;
import dev.vertxmesh.model.verdict.Latencies;
import dev.vertxmesh.protocol.ProcMessages.DescribeProc;
import dev.vertxmesh.protocol.ProcMessages.ProcState.Traffic;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class DescribeProcTest {

  @Test
  void newFieldsAreSentOnlyIfSet() {
    assertThat(Json.toBuffer(new DescribeProc(false))).hasToString("{\"metrics\":false}");
    DescribeProc full = new DescribeProc(false, true, 0.25);
    assertThat(Json.read(DescribeProc.class, Json.toJson(full))).isEqualTo(full);
    assertThatThrownBy(() -> Json.read(DescribeProc.class, "{\"metrics\":false,\"shed\":2}"))
        .hasMessage("field 'shed' must be from 0 to 1, not 2.0");
  }

  @Test
  void evidenceSurvivesSerialization() {
    Evidence evidence =
        new Evidence(
            5,
            List.of(new Evidence.Route("GET /", 5, 1, 1, 1, 1, Latencies.of(Map.of(999L, 5L)), 0)),
            List.of(new Evidence.Thrown("Boom", "A.b(A.java:1)", "no", "GET /", 1)),
            List.of(new Evidence.Hold("A.c(A.java:2)", 1, 300, 300)));
    Traffic traffic =
        new Traffic(
            "shop",
            List.of(),
            List.of(),
            5,
            1,
            Optional.empty(),
            Optional.empty(),
            Optional.of(evidence),
            Optional.of(0.5),
            Optional.of(Duration.ofSeconds(2)));
    assertThat(Json.readLenient(Traffic.class, Json.toJson(traffic))).isEqualTo(traffic);
  }
}
