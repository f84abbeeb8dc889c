package dev.vertxmesh.bench;

import dev.vertxmesh.bench.Application.Program;
import io.vertx.core.json.JsonObject;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** The calls of {@link EntitiesJob} through each other interface. Floor: a proxy by name. */
final class EntityInterfacesJob implements Job {

  static final String COMMAND = "mesh ask, until its exit";

  private static final int IN_FLIGHT = 16;
  private static final List<String> INTERFACES =
      List.of(
          EntitiesMain.PROXY,
          EntitiesMain.HANDLE,
          EntitiesMain.ASK,
          EntitiesMain.JSON,
          EntitiesMain.HTTP);

  @Override
  public String id() {
    return "J44-INTERFACES";
  }

  @Override
  public String label() {
    return "entity-calls";
  }

  @Override
  public String title() {
    return "calls to active entities through each interface, with small and large values";
  }

  @Override
  public void run(Run run) throws Exception {
    List<Peer> jvms = EntitiesJob.balanced(run, Program.ENTITIES, 100_000, "-Xmx1g").jvms();
    JsonObject api = jvms.get(0).order(EntitiesMain.SERVE_HTTP, Application.NOTHING);
    compare(run, jvms, AskRole.TEXT.length(), run.size(0, 36));
    compare(run, jvms, EntitiesJob.LARGE, run.size(0, 2));
    timeCommand(run, api);
  }

  /** The first command is not counted, because it may write the class archive of the launcher. */
  private static void timeCommand(Run run, JsonObject api) throws Exception {
    Path token = Files.writeString(run.directory().resolve("token"), api.getString("token"));
    List<String> ask = new ArrayList<>(List.of(SampleHost.LAUNCHER, "ask", EntitiesMain.NAME));
    ask.addAll(List.of("--key", "id-0", "--method", "pid", "[]"));
    ask.addAll(List.of("--api", api.getString("url"), "--token-file", token.toString()));
    Path output = run.directory().resolve("command.log");
    Samples times = new Samples();
    for (int round = 0; round < run.size(2, 8); round++) {
      long begin = System.nanoTime();
      Process command =
          new ProcessBuilder(ask).redirectErrorStream(true).redirectOutput(output.toFile()).start();
      if (command.waitFor() != 0) {
        throw new IllegalStateException("mesh ask has failed: " + Files.readString(output));
      }
      if (round > 0) {
        times.add(System.nanoTime() - begin);
      }
    }
    run.figure(COMMAND, times.median() / Run.SECOND, "s", times.size());
  }

  private void compare(Run run, List<Peer> jvms, int characters, int warmUps) {
    Map<String, Throughput> contenders = new LinkedHashMap<>();
    for (String through : INTERFACES) {
      JsonObject load = EntitiesJob.load(run, ShardKeys.COUNT, IN_FLIGHT);
      load.put("through", through).put("characters", characters);
      contenders.put(through, EntitiesJob.contender(jvms, load));
    }
    Throughput.alternate(warmUps, run.size(1, 5), List.copyOf(contenders.values()));
    Throughput floor = contenders.remove(EntitiesMain.PROXY);
    contenders.forEach(
        (through, calls) ->
            calls.report(
                run, id(), characters + " characters: " + through, floor, Optional.empty()));
  }
}
