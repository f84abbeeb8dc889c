package dev.vertxmesh.cli;

import static dev.vertxmesh.cli.DemoCommand.millisSince;
import static dev.vertxmesh.cli.DemoCommand.require;

import dev.vertxmesh.cli.Console.Colour;
import dev.vertxmesh.runtime.process.LaunchPlan;
import dev.vertxmesh.runtime.process.LaunchedProcess;
import dev.vertxmesh.runtime.process.ProcessLauncher;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.http.HttpClient;
import io.vertx.core.http.HttpMethod;
import io.vertx.core.json.JsonObject;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.stream.IntStream;

/** The first part of {@code mesh demo}: a bad request and a kill, in two JVMs of an application. */
final class ApplicationDemo implements AutoCloseable {

  private static final int REQUESTS = 101;
  private static final int LINES_OF_A_FAILURE = 20;
  private static final Duration LIMIT = Duration.ofMinutes(2);

  private final Console console;
  private final Await await;
  private final Path directory;
  private final ProcessLauncher launcher;
  private final HttpClient client;
  private final String cluster = "demo-" + UUID.randomUUID();
  private final List<LaunchedProcess> processes = new ArrayList<>();

  private record Jvm(LaunchedProcess process, int port, String member) {}

  private record Response(int status, String body) {
    boolean isOk() {
      return status == 200;
    }
  }

  ApplicationDemo(MeshCommand command, Vertx vertx, Path directory) {
    this.console = command.console;
    this.await = command.await;
    this.directory = directory;
    this.launcher = new ProcessLauncher(vertx, directory, Path.of("/"));
    this.client = vertx.createHttpClient();
  }

  void run() {
    console.line("\n" + console.paint(Colour.BOLD, "An application in two JVMs, which both call"));
    console.line("  mesh.singleton(\"billing\", Billing::new)\n  mesh.deployVerticle(Web::new)");
    Jvm first = start("shop-1", List.of());
    Jvm second = start("shop-2", List.of(first.member()));
    String holder = sendBadRequest(second);
    if (holder.equals(first.process().name())) {
      kill(first, second);
    } else {
      kill(second, first);
    }
  }

  private Jvm start(String name, List<String> members) {
    List<String> options = new ArrayList<>(LaunchPlan.standardOptions(""));
    options.addAll(DemoCommand.SMALL_JVM);
    List<String> command =
        LaunchPlan.java(
            "",
            options,
            List.of(System.getProperty("java.class.path")),
            DemoApplication.class.getName(),
            name,
            cluster);
    LaunchPlan plan =
        LaunchPlan.of(name, directory, command)
            .with(LIMIT, LINES_OF_A_FAILURE)
            .with(members, Optional.empty());
    LaunchedProcess process = await.get("launching " + name, launcher.launch(plan));
    processes.add(process);
    JsonObject addresses = new JsonObject(await.get("starting " + name, process.ready()));
    console.line(name + " is ready, pid " + process.pid());
    return new Jvm(process, addresses.getInteger("port"), addresses.getString("member"));
  }

  /** Sends a bad request in the middle of good ones, and returns the JVM in which billing runs. */
  private String sendBadRequest(Jvm jvm) {
    console.line(
        "\n"
            + console.paint(
                Colour.BOLD, "Sending " + REQUESTS + " payments, of which one makes Web throw"));
    int middle = REQUESTS / 2;
    List<Future<Response>> sent =
        IntStream.range(0, REQUESTS)
            .mapToObj(index -> pay(jvm, index == middle ? "many" : "5"))
            .toList();
    List<Response> responses =
        await.get("sending payments", LIMIT, Future.all(sent).toCompletionStage()).list();
    long answered = responses.stream().filter(Response::isOk).count();
    require(responses.get(middle).status() == 500, "the bad request did not get status 500");
    require(answered == REQUESTS - 1, "only " + answered + " good requests were answered");
    console.line(
        console.paint(
            Colour.GREEN,
            "The bad request got status 500, and all " + answered + " others were answered"));
    return responses.get(0).body();
  }

  private void kill(Jvm holder, Jvm survivor) {
    console.line(
        "\n"
            + console.paint(
                Colour.BOLD,
                "Killing " + holder.process().name() + ", which runs billing (SIGKILL)"));
    long killed = System.nanoTime();
    await.get("killing it", holder.process().kill());
    Response response;
    // A request fails if it is sent to the killed JVM before its loss is known.
    do {
      response = await.get("waiting for billing", LIMIT, pay(survivor, "5").toCompletionStage());
    } while (!response.isOk() && millisSince(killed) < LIMIT.toMillis());
    require(
        response.body().equals(survivor.process().name()),
        "billing did not fail over: " + response.body());
    console.line(
        console.paint(
            Colour.GREEN,
            "Billing answered from "
                + response.body()
                + ", "
                + millisSince(killed)
                + " ms after the kill"));
  }

  private Future<Response> pay(Jvm jvm, String amount) {
    return client
        .request(HttpMethod.POST, jvm.port(), DemoApplication.LOOPBACK, "/?amount=" + amount)
        .compose(
            request -> {
              Future<Response> answer =
                  request
                      .response()
                      .compose(
                          response ->
                              response
                                  .body()
                                  .map(
                                      body ->
                                          new Response(response.statusCode(), body.toString())));
              return request.end().compose(ended -> answer);
            });
  }

  @Override
  public void close() {
    Future<?> killed = Future.join(processes.stream().map(LaunchedProcess::kill).toList());
    await.finish(
        "stopping the application",
        LIMIT,
        killed.eventually(client::close).eventually(launcher::close).mapEmpty());
  }
}
