package dev.vertxmesh;

import dev.vertxmesh.schedule.Cron;
import dev.vertxmesh.schedule.DeclaredJob;
import dev.vertxmesh.schedule.Job;
import dev.vertxmesh.schedule.Timetable;
import dev.vertxmesh.settings.EscapeAction;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.json.JsonObject;
import io.vertx.core.shareddata.LocalMap;
import java.time.Duration;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * Declares jobs, each as a singleton.
 *
 * @param jobs the jobs of this Vert.x instance, by name
 */
record JobClient(
    MeshClient client,
    LocalMap<String, DeclaredJob> jobs,
    Function<ActorSpec, Future<ActorMesh>> singletons) {

  Future<ScheduledJob> cron(
      String name,
      String expression,
      ScheduleOptions options,
      Function<JobRun, ? extends Future<?>> job) {
    return declare(
        () -> ScheduleOptions.job(name, zone -> new Cron(expression, zone), options, job));
  }

  Future<ScheduledJob> every(
      String name,
      Duration interval,
      ScheduleOptions options,
      Function<JobRun, ? extends Future<?>> job) {
    return declare(
        () -> ScheduleOptions.job(name, zone -> new Timetable.Every(interval), options, job));
  }

  private Future<ScheduledJob> declare(Supplier<Job> checked) {
    Job job;
    try {
      job = checked.get();
    } catch (IllegalArgumentException invalid) {
      return Future.failedFuture(invalid);
    }
    return client.call(() -> offer(job));
  }

  private Future<ScheduledJob> offer(Job job) {
    Vertx vertx = client.vertx();
    DeclaredJob declared =
        jobs.computeIfAbsent(job.name(), name -> new DeclaredJob(vertx, client.settings(), job));
    ActorSpec spec = ActorSpec.of(job.name(), declared::newVerticle).onEscape(EscapeAction.FAIL);
    spec.isJob = true;
    return singletons
        .apply(spec)
        .onFailure(
            refused -> {
              if (!declared.isOpen()) {
                remove(job.name());
              }
            })
        .compose(
            singleton ->
                declared
                    .open(
                        job,
                        (command, timeout) -> singleton.ask(0, command, JsonObject.class, timeout))
                    .map(new ScheduledJob(vertx, declared, singleton)));
  }

  Future<Void> remove(String name) {
    return Optional.ofNullable(jobs.remove(name))
        .map(DeclaredJob::close)
        .orElseGet(Future::succeededFuture);
  }
}
