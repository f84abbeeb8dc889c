package dev.vertxmesh.cli;

import static org.assertj.core.api.Assertions.assertThat;

import dev.vertxmesh.model.verdict.Verdict;
import dev.vertxmesh.protocol.Json;
import dev.vertxmesh.protocol.Served;
import io.vertx.core.json.JsonObject;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

class NotMeasuredTest {

  @Test
  @DisplayName(
      "with unmeasured traffic, the request rate is a lower bound and errors are 'not measured'")
  void unmeasuredTrafficShowsItsRateAsALowerBoundAndNeverZero() {
    JsonObject traffic = Json.toJson(new Served(5, 0, Optional.of(0L), 40).over(1_000));
    JsonObject row =
        ServiceSummary.cells(ServiceSummary.of("shop", JsonObject.of("traffic", traffic)));
    assertThat(row.getMap())
        .containsEntry("requests/s", "5.0+")
        .containsEntry("errors/s", "not measured");
  }

  @Test
  void verdictReportsUnmeasuredTraffic() {
    Verdict verdict =
        new Verdict(Verdict.Result.NOT_MEASURED, 0, List.of(), Optional.of(List.of("unreadable")));
    VerdictText text =
        new VerdictText(JsonObject.of("verdict", Json.toJson(verdict)), Optional.empty());
    assertThat(text.summary()).isEqualTo("not measured");
    assertThat(text.warnings()).containsExactly("unreadable");
  }
}
