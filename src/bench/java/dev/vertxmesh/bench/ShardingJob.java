package dev.vertxmesh.bench;

import dev.vertxmesh.bench.Application.Program;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.util.List;
import java.util.Optional;

/**
 * One of two JVMs asks 1,024 keys in turn, of which it serves half itself. Floor: asks to the
 * entities of Pekko's cluster sharding, with as many shards as we have ranks. Short rounds
 * alternate, and the CPU time is that of both JVMs. The floor of a typed call is an ask that builds
 * the same JSON by hand.
 */
final class ShardingJob implements Job {

  private record Load(String name, int inFlight, int warmUps, Goal goal) {}

  private static final List<Load> LOADS =
      List.of(
          new Load("256 in flight", 256, 36, Goal.J28_PIPELINED),
          new Load("one at a time", 1, 6, Goal.J28_SERIAL));

  @Override
  public String id() {
    return "J28";
  }

  @Override
  public String label() {
    return "sharding";
  }

  @Override
  public String title() {
    return "askKey over 128 ranks in two JVMs, beside Pekko's sharding";
  }

  @Override
  public void run(Run run) throws Exception {

    List<Peer> ours = balanced(run, Program.SPREAD);
    List<Peer> pekko = balanced(run, Program.PEKKO_SHARDING);
    for (Load load : LOADS) {
      JsonObject args = JsonObject.of("inFlight", load.inFlight(), "millis", run.size(50, 400));
      Throughput askKey = contender(ours, Application.ASK_KEYS, args);
      Throughput ask = contender(pekko, Application.ASK_KEYS, args);
      Throughput tell = contender(pekko, PekkoApplicationMain.TELL_KEYS, args);
      Throughput json = contender(ours, Application.ASK_AS_TYPED, args);
      Throughput typed = contender(ours, Application.CALL_TYPED, args);
      Throughput bean = contender(ours, Application.CALL_WITH_BEAN, args);
      Throughput.alternate(
          run.size(0, load.warmUps()),
          run.size(1, 7),
          List.of(askKey, ask, tell, json, typed, bean));
      tell.report(run, id(), load.name() + ": Pekko's tell and reply", ask, Optional.empty());
      askKey.report(run, id(), load.name() + ": askKey", ask, Optional.of(load.goal()));
      typed.report(
          run,
          id(),
          load.name() + ": typed call, over its JSON",
          json,
          Optional.of(Goal.J28_TYPED));
      bean.report(run, id(), load.name() + ": the same with a bean", json, Optional.empty());
    }
    double local = localShare(ours);
    run.figure(Figure.of(id(), "keys in the sender's JVM", local, "%", 1).over(localShare(pekko)));
  }

  private static double localShare(List<Peer> jvms) {
    int keys = jvms.get(0).order(Application.LOCAL_KEYS, Application.NOTHING).getInteger("count");
    return 100.0 * keys / ShardKeys.COUNT;
  }

  /**
   * Starts two JVMs, and waits until each serves half of the keys, give or take a tenth of them.
   */
  private static List<Peer> balanced(Run run, Program program) throws IOException {
    Application application = run.application(program).growTo(2);
    application.awaitAll(
        Application.LOCAL_KEYS,
        answer ->
            Math.abs(answer.getInteger("count") - ShardKeys.COUNT / 2) <= ShardKeys.COUNT / 10);
    return application.jvms();
  }

  private static Throughput contender(List<Peer> jvms, String command, JsonObject args) {
    return new Throughput(
        () -> jvms.get(0).order(command, args), jvms.stream().mapToLong(Peer::pid).toArray());
  }
}
