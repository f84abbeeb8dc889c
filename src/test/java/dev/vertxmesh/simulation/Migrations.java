package dev.vertxmesh.simulation;

import dev.vertxmesh.host.service.BeforeUpdateRuns;
import dev.vertxmesh.host.service.BeforeUpdateRuns.End;
import dev.vertxmesh.host.service.BeforeUpdateRuns.Task;
import dev.vertxmesh.protocol.service.OptionTable;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * The processes of before-update. Their arguments are how many seconds they take, and their exit
 * code. Like real ones they go on while their host is frozen or cut off, until their deadline.
 */
final class Migrations {

  /** One process. */
  static final class Run {
    final String jar;
    final Jvm host;
    boolean succeeded;
    private boolean exited;

    private Run(String jar, Jvm host) {
      this.jar = jar;
      this.host = host;
    }

    boolean isAlive() {
      return !exited && host.isAlive();
    }
  }

  final List<Run> all = new ArrayList<>();

  /** The most processes that have run at once. */
  long most;

  private final World world;

  Migrations(World world) {
    this.world = world;
  }

  BeforeUpdateRuns.Launcher launcher(Jvm host) {
    return (mesh, name, start) -> {
      Run run = new Run(start.jar(), host);
      all.add(run);
      most = Math.max(most, all.stream().filter(Run::isAlive).count());
      List<String> words = OptionTable.BEFORE_UPDATE.of(start.service()).orElseThrow();
      Promise<End> ended = Promise.promise();
      Runnable kill = () -> exit(run, ended, "137");
      world.timeline.after(
          Duration.ofSeconds(Long.parseLong(words.get(0))), () -> exit(run, ended, words.get(1)));
      world.timeline.after(
          Duration.ofMillis(start.deadline()).minus(host.now()).plusSeconds(1), kill);
      return Future.succeededFuture(new Task(ended.future(), kill));
    };
  }

  private static void exit(Run run, Promise<End> ended, String code) {
    if (run.isAlive()) {
      run.exited = true;
      run.succeeded = code.equals("0");
      Optional<String> failure = Optional.of("exit code " + code).filter(any -> !code.equals("0"));
      run.host.execute(() -> ended.complete(new End(failure, List.of("its last line"))));
    }
  }
}
