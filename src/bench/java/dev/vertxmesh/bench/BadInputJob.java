package dev.vertxmesh.bench;

import dev.vertxmesh.bench.Application.Program;
import io.vertx.core.json.JsonObject;
import java.io.IOException;

/**
 * Thousands of messages make a singleton throw, and a good one follows them. Floor: as many plain
 * undeployments and deployments of its verticle, just before in the same new JVM.
 */
final class BadInputJob implements Job {

  static final String CASTS = "casts";
  static final String PLAIN = "plain messages";
  static final String ANSWERED = ": until the good one is answered";

  private static final double KILOBYTE = 1_000;

  @Override
  public String id() {
    return "J48";
  }

  @Override
  public String label() {
    return "bad-input";
  }

  @Override
  public String title() {
    return "5,000 messages that make a singleton throw, and then a good one";
  }

  @Override
  public void run(Run run) throws IOException {
    measure(run, CASTS, false);
    measure(run, PLAIN, true);
  }

  private void measure(Run run, String way, boolean plain) throws IOException {
    try (Application application = run.application(Program.BAD_INPUT)) {
      Peer jvm = application.start();
      int count = run.size(50, 5_000);
      JsonObject args = JsonObject.of("count", count, "plain", plain);
      double floor = jvm.order(BadMessages.REDEPLOY, args).getLong("nanos") / Run.SECOND;
      double ours = jvm.order(BadMessages.SEND, args).getLong("nanos") / Run.SECOND;
      run.figure(Goal.J48_TIME, way + ANSWERED, ours, "s", count, floor);
      run.figure(
          Figure.of(id(), way + ": the log", jvm.logBytes() / KILOBYTE, "kB", 1)
              .aimedAt(Goal.J48_LOG.target()));
    }
  }
}
