package dev.vertxmesh.service.javaagent;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

class ExceptionReporterTest {

  @Test
  @DisplayName("Exceptions from one code location are combined into one report with a count")
  void grouped() {
    List<String> reports = new ArrayList<>();
    ExceptionReporter reporter = new ExceptionReporter(cause -> reports.add(cause.message()));
    for (int order = 0; order < 3; order++) {
      reporter.add(new IllegalStateException("order " + order));
    }
    reporter.add(new IllegalStateException("elsewhere"));

    reporter.poll(false);
    reporter.poll(true);

    assertThat(reports)
        .containsExactly(
            "java.lang.IllegalStateException: order 0 (3 times)",
            "java.lang.IllegalStateException: elsewhere");
  }
}
