package dev.vertxmesh.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.vertxmesh.protocol.ServiceMessages;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class DeployCommandTest {

  @TempDir private Path folder;
  private FakeApi api;
  private String jar;

  @BeforeEach
  void start() throws IOException {
    jar = Files.writeString(folder.resolve("shop-1.0-fat.jar"), "PK").toString();
    api =
        new FakeApi()
            .answer("jars/shop-1.0-fat.jar", "{\"jar\": \"shop.jar@0123456789abcdef\"}")
            .answer("services", FakeApi.golden("deployed"));
  }

  @AfterEach
  void stop() {
    api.close();
  }

  private static String problem(String code, String message) {
    return JsonObject.of("error", JsonObject.of("code", code, "message", message)).encode();
  }

  @ParameterizedTest
  @CsvSource({
    "starter-1.0.0-SNAPSHOT-fat.jar, starter",
    "shop-fat.jar, shop",
    "shop-2fa-v3.jar, shop-2fa",
    "s3-proxy-all-1.2.jar, s3-proxy",
    "my app.JAR, my-app",
    "shop-1.0.tar.gz, shop",
    "shop.zip, shop"
  })
  void defaultServiceNameIsDerivedFromTheFileName(String file, String name) {
    assertThat(ServiceMessages.defaultName(Path.of(file))).isEqualTo(name);
  }

  @ParameterizedTest
  @ValueSource(strings = {"mesh.yaml", "staging.yml"})
  void serviceFileIsNotTakenForAJar(String name) throws IOException {
    Path file = Files.writeString(folder.resolve(name), "services: {}");

    assertThat(api.run("deploy", file.toString(), "--dry-run")).isEqualTo(2);
    assertThat(api.stderr()).contains("give --file " + file);
    assertThat(api.requests).isEmpty();
  }

  @Test
  void sendsOnlyTheGivenOptions() throws IOException {
    Path env = Files.writeString(folder.resolve(".env"), "\ufeffA=file\r\n");
    assertThat(api.run("deploy", jar, "--env=A=hunter2=", "--env-file=" + env)).isZero();
    assertThat(api.requests)
        .last()
        .isEqualTo(
            "services {\"service\":\"shop\",\"env\":{\"A\":\"hunter2=\"},\"unset-env\":[],\"jar\":\"shop.jar@0123456789abcdef\"}");
    assertThat(api.stdout() + api.stderr())
        .contains("Service shop created: 2 replicas")
        .doesNotContain("hunter2");
  }

  @Test
  void sendsTheOptionsOfAStandaloneService() {
    String line =
        "--standalone --main app.jar --jvm-option -Xss1m --jvm-option -Dregion=eu --workdir /srv --update-order stop-first --start-timeout 2m --stop-timeout 90s -- --port 8080 -- --json";
    assertThat(
            api.run(
                Stream.concat(Stream.of("deploy", jar), Stream.of(line.split(" ")))
                    .toArray(String[]::new)))
        .isZero();
    assertThat(lastDeployment())
        .isEqualTo(
            new JsonObject(
                """
        {"service": "shop", "env": {}, "unset-env": [], "jar": "shop.jar@0123456789abcdef",
         "runtime": "standalone", "main": "app.jar", "arguments": ["--port", "8080", "--", "--json"],
         "jvm-options": ["-Xss1m", "-Dregion=eu"], "workdir": "/srv", "update-order": "stop-first",
         "start-timeout-ms": 120000, "stop-timeout-ms": 90000}
        """));
  }

  @Test
  void eachOptionCanBeCleared() {
    String line =
        "deploy --name shop --main none --jvm-option none --workdir none --start-timeout none --stop-timeout none --min-healthy none --";
    assertThat(api.run(line.split(" "))).isZero();
    assertThat(lastDeployment())
        .isEqualTo(
            new JsonObject(
                """
        {"service": "shop", "env": {}, "unset-env": [], "main": "none", "arguments": [],
         "jvm-options": [], "workdir": "none", "start-timeout-ms": 0, "stop-timeout-ms": 0,
         "min-healthy-ms": "none"}
        """));
  }

  @Test
  void versionComparisonOptionsAreSentToTheHost() {
    String options = " --accept /items/:id --accept 8081 --watch 0s --min-healthy 0s";
    String fields =
        "{\"accept\": [\"/items/:id\", \"8081\"], \"watch-ms\": 0, \"min-healthy-ms\": 0}";
    assertThat(api.run(("deploy --name shop" + options).split(" "))).as(api::stderr).isZero();
    assertThat(lastDeployment().getMap()).containsAllEntriesOf(new JsonObject(fields).getMap());
    api.answer("meshes/shop/roll", "{\"message\": \"done\"}");
    assertThat(api.run(("roll shop" + options).split(" "))).as(api::stderr).isZero();
    assertThat(api.requests.get(1))
        .contains("\"accept\":[\"/items/:id\",\"8081\"]", "\"watch-ms\":0", "\"min-healthy-ms\":0");
  }

  private String serviceFile(String more) throws IOException {
    String text = "services:\n  shop: {jar: shop-1.0-fat.jar}\n  mail: {jar: shop-1.0-fat.jar%s}\n";
    return "--file=" + Files.writeString(folder.resolve("mesh.yaml"), text.formatted(more));
  }

  @Test
  void servicesOfAFileAreDeployedInOrderUntilOneFails() throws IOException {
    assertThat(api.run("deploy", serviceFile(", accept: /a"), "--accept=/b"))
        .as(api::stderr)
        .isZero();
    assertThat(api.requests.get(1))
        .contains("\"service\":\"shop\"", "\"replace\":true", "standalone");
    assertThat(api.requests.get(3)).contains("\"service\":\"mail\"", "[\"/a\",\"/b\"]");
    api.requests.clear();
    api.answer("services", problem("internal_error", "no database"));
    assertThat(api.run("deploy", serviceFile(""))).isEqualTo(1);
    assertThat(api.requests).hasSize(2);
    assertThat(api.stderr()).contains("Not deployed: mail.", "no database");
  }

  @Test
  void aFileWithoutARuntimeDoesNotTakeAServiceOffItsEventBus() throws IOException {
    api.answer("meshes/mail", "{\"service\": {\"runtime\": \"clustered\"}}");
    assertThat(api.run("deploy", serviceFile(""))).isEqualTo(2);
    assertThat(api.stderr()).contains("service mail is clustered", "`runtime: clustered`");
    assertThat(api.requests).isEmpty();
    assertThat(api.run("deploy", serviceFile(", runtime: standalone"))).as(api::stderr).isZero();

    api.answer("meshes/mail", problem("service_unavailable", "its controller does not answer"));
    assertThat(api.run("deploy", serviceFile(""))).as(api::stderr).isZero();
    assertThat(api.requests).last().asString().contains("mail").doesNotContain("runtime");
  }

  @Test
  void aFailureStillPrintsTheResultOfEachServiceAsJson() throws IOException {
    api.answer("services", problem("internal_error", "no database"));

    assertThat(api.run("deploy", serviceFile(""), "--json")).isEqualTo(1);

    JsonObject printed = new JsonObject(api.stdout());
    assertThat(printed.getBoolean("changed")).isFalse();
    assertThat(Json.rows(printed, "services"))
        .extracting(row -> row.getString("service") + " " + row.getString("outcome"))
        .containsExactly("shop failed", "mail skipped");
    assertThat(Json.rows(printed, "services").get(0).getString("error")).contains("no database");
  }

  @Test
  @DisplayName("a deployment whose controller does not answer is printed as unknown, not as failed")
  void aDeploymentThatMayContinueIsNotPrintedAsFailed() throws IOException {
    api.answer("services", problem("service_unavailable", "its controller does not answer"));

    assertThat(api.run("deploy", serviceFile(""), "--json")).isEqualTo(3);

    assertThat(Json.rows(new JsonObject(api.stdout()), "services"))
        .extracting(row -> row.getString("outcome"))
        .containsExactly("unknown", "skipped");
  }

  @Test
  void aFileIsValidatedFirstAndTakesNoOtherOptions() throws IOException {
    assertThat(api.run("deploy", serviceFile(", replicas: x"))).isEqualTo(2);
    assertThat(api.run("deploy", serviceFile(""), "--replicas=2")).isEqualTo(2);
    assertThat(api.run("deploy", serviceFile(""), "--name=web")).isEqualTo(2);
    assertThat(api.stderr()).contains("line 3", "instead of giving --replicas", "only shop, mail");
    assertThat(api.requests).isEmpty();
  }

  @Test
  @DisplayName("deploy prints the before-update output, and warns that a rollback does not undo it")
  void theOutputOfBeforeUpdateIsPrintedAndOutlastsARollback() {
    JsonObject rolledBack =
        JsonObject.of(
            "code",
            "internal_error",
            "message",
            "the update was rolled back: it crashed",
            "outcome",
            "rolled-back");
    api.answer("services", JsonObject.of("error", rolledBack).encode())
        .answer(
            "meshes/shop/before-update",
            """
            {"run": "shop-before-update.0.e1", "host": "alpha", "running": true,
             "out": {"text": "one\\ntwo", "next": 7}, "err": {"text": "", "next": 0}}
            """);
    assertThat(api.run("deploy", jar, "--before-update=migrate", "--before-update=--file"))
        .isEqualTo(1);
    assertThat(lastDeployment().getJsonArray("before-update")).containsExactly("migrate", "--file");
    assertThat(api.stderr())
        .containsSubsequence(
            "before-update on host alpha", "  one", "  two", "does not undo it", "it crashed");
  }

  @Test
  void aDryRunUploadsNothing() throws IOException {
    api.answer("services", "{\"outcome\": \"scaled\", \"changes\": [\"replicas: 1 → 2\"]}");
    assertThat(api.run("deploy", serviceFile(""), "--dry-run", "--json")).as(api::stderr).isZero();
    assertThat(new JsonObject(api.stdout()).getBoolean("changed")).isTrue();
    assertThat(api.run("deploy", jar, "--dry-run")).isZero();
    assertThat(api.stdout()).contains("Service shop would be scaled:", "  replicas: 1 → 2");
    assertThat(api.requests)
        .hasSize(3)
        .allSatisfy(
            request ->
                assertThat(request)
                    .startsWith("services ")
                    .contains("\"dry-run\":true", "\"shop-1.0-fat.jar@fcab7fcc2b4cffd9\""));
  }

  @Test
  void warnsOfAVariableThatWasRemovedFromTheEnvFile() throws IOException {
    Path env = Files.writeString(folder.resolve(".env"), "KEPT=1\n");
    api.answer("services", FakeApi.golden("deployed").replace("created", "unchanged"))
        .answer("meshes/shop", "{\"service\": {\"env\": [\"DELETED\", \"KEPT\"]}}");
    assertThat(api.run("deploy", "--name=shop", "--env-file=" + env)).isZero();
    assertThat(api.stderr()).contains("shop still has DELETED from", "--unset-env");
  }

  @Test
  void programArgumentsAreNotMistakenForTheJar() {
    assertThat(api.run("deploy", "--name", "shop", "--", "serve")).isZero();
    assertThat(lastDeployment().getJsonArray("arguments")).containsExactly("serve");
    assertThat(api.requests).hasSize(1);
  }

  @Test
  void aDirectoryIsUploadedAsOneFile() throws IOException {
    Path directory = Files.createDirectory(folder.resolve("shop-1.0"));
    Files.copy(UserJar.in(folder), directory.resolve("app.jar"));
    api.answer("jars/shop-1.0.zip", "{\"jar\": \"shop-1.0.zip@0123456789abcdef\"}");
    assertThat(api.run("deploy", directory.toString())).as(api::stderr).isZero();
    assertThat(lastDeployment().getString("service")).isEqualTo("shop");
    assertThat(lastDeployment().getString("jar")).isEqualTo("shop-1.0.zip@0123456789abcdef");
  }

  private JsonObject lastDeployment() {
    return new JsonObject(api.requests.get(api.requests.size() - 1).replaceFirst("^services ", ""));
  }

  @ParameterizedTest
  @CsvSource({
    "--update-order=first, is not one of stop-first",
    "--start-timeout=soon, option '--start-timeout': 'soon'",
    "--stop-timeout=2h, --stop-timeout is 2h",
    "--workdir=data, give an absolute path",
    "--jvm-option=Xmx1g, --jvm-option takes",
    "--memory=512, --memory is '512'",
    "--health=ready, give an HTTP path",
    "--replicas=-1, --replicas is -1",
    "--instances=0, --instances is 0",
    "--env=MESH_SPAWN_ALLOW=x, settings of the host",
    "--env=1=x, invalid name",
    "--env-file=missing.env, no such file",
    "--name=a/b, not allowed"
  })
  void badOptionSendsNothing(String option, String message) {
    assertThat(api.run("deploy", jar, option)).isEqualTo(2);
    assertThat(api.stderr()).contains(message);
    assertThat(api.requests).isEmpty();
  }

  @Test
  void withoutAHostItSaysHowToStartOne() {
    assertThat(api.runAlone("deploy", jar, "--cluster=none-" + UUID.randomUUID())).isEqualTo(3);
    assertThat(api.stderr()).contains("mesh up`", "mesh run " + jar);
  }

  @Test
  void failureShowsTheCauseAndTheLog() throws IOException {
    api.answer("services", problem("internal_error", "shop-procs.0.e1x.2: no database"))
        .answer("logs/shop-procs.0.e1x.2", FakeApi.golden("log"));
    assertThat(api.run("deploy", jar)).isEqualTo(1);
    assertThat(api.stderr()).contains("no database", "loading model");
  }

  @Test
  void failureShowsTheLastLinesOfTheApplication() {
    List<String> lines = new ArrayList<>(List.of("opening the database"));
    lines.addAll(Collections.nCopies(30, "\tat io.netty.channel.Loop.run(Loop.java:1)"));
    lines.add("12:00:00.000 INFO  dev.vertxmesh.audit - stop-all: done");
    lines.addAll(Collections.nCopies(50, "12:00:00.000 INFO  d.v.proc.ProcAgent - stopping"));
    lines.addAll(Collections.nCopies(50, "12:00:00.000 INFO  d.v.p.w.EventLoopMonitor - in time"));
    api.answer("services", problem("internal_error", "shop-procs.0.e1x.2: no database"))
        .answer("logs/shop-procs.0.e1x.2", JsonObject.of("lines", lines).encode());
    assertThat(api.run("deploy", jar)).isEqualTo(1);
    assertThat(api.stderr())
        .contains("opening the database")
        .doesNotContain("ProcAgent", "audit", "EventLoopMonitor");
  }

  @Test
  void rollReportsAJarWithoutTheVerticleAndAnUnfinishedUpdate() throws IOException {
    api.answer("meshes/workers", "{\"kind\": \"procs\"}")
        .answer("jars/score.jar", "{\"jar\": \"score.jar@0123456789abcdef\"}")
        .answer("meshes/workers/roll", "{\"under-way\": true, \"message\": \"1 of 2\"}");
    assertThat(api.run("roll", "workers", "--jar=" + UserJar.in(folder), "--deadline=2m"))
        .isEqualTo(1);
    assertThat(api.stderr()).contains("does not contain com.acme.S,", "has not completed: 1 of 2");
    assertThat(api.requests.get(1)).contains("\"stop-deadline-ms\":120000");
  }

  @Test
  @DisplayName("rollback prints the restored version even if another deployment has begun")
  void rollbackNamesItsOwnVersionAlthoughAnotherDeploymentHasBegun() {
    String shop =
        """
        {"service": {"jar": "shop-3.jar@3"},
         "desired": {"version": 3, "versions": [
           {"number": 3, "description": "shop-3.jar@3, standalone"},
           {"number": 1, "description": "shop-1.jar@1, standalone"}]}}
        """;
    api.answer("meshes/shop", shop).answer("meshes/shop/roll", "{\"version\": 1}");
    assertThat(api.run("rollback", "shop")).isZero();
    assertThat(api.stdout()).contains("back at version 1 (shop-1.jar)");
  }

  @Test
  void refusedDrainFailsWithTheReason() {
    api.answer("hosts/alpha/drain", problem("conflict", "no host has class path entry shop"));
    assertThat(api.run("drain", "alpha")).isEqualTo(1);
    assertThat(api.stderr()).contains("no host has class path entry shop");
  }

  @Test
  void describeAndTopShowTrafficAndDesiredState() throws IOException {
    JsonObject desired =
        new JsonObject(
            """
        {"version": 1, "ranks": 3, "ready": 2, "updated": 2,
         "waiting": [{"ranks": "2", "reason": "no host has room"}],
         "versions": [{"number": 2, "created-at": "2026-01-02T12:00:00.5Z", "ranks": "",
           "outcome": "rolled back", "description": "bad.jar", "cause": "it answers 500"}]}
        """);
    api.answer(
        "meshes/scores",
        new JsonObject(FakeApi.golden("service")).put("desired", desired).encode());
    assertThat(api.run("describe", "scores")).isZero();
    assertThat(api.run("top")).isZero();
    assertThat(api.stdout().replaceAll(" +", " "))
        .contains(
            "1 3 2 2",
            "2 no host has room",
            "00Z rolled back bad.jar it answers 500",
            "shop 8080,8081 2/3 restarting 0.0 ");
  }

  @Test
  void envFilesAcceptCommonSyntaxVariants() {
    String text =
        """
        # database
        export URL = jdbc:pg://db/shop?a=b#c   # a comment

        EMPTY= # nothing
        COLOUR=#fff
        RAW='$HOME \\n # kept'
        KEY="one
        two\\n\\"three\\"" # a comment
          WORDS: it's two words""";
    assertThat(EnvFile.parse(text.replace("\n", "\r\n")))
        .isEqualTo(
            Map.of(
                "URL",
                "jdbc:pg://db/shop?a=b#c",
                "EMPTY",
                "",
                "COLOUR",
                "#fff",
                "RAW",
                "$HOME \\n # kept",
                "KEY",
                "one\ntwo\n\"three\"",
                "WORDS",
                "it's two words"));
  }

  @ParameterizedTest
  @ValueSource(strings = {"hunter2", "B=\"hunter2", "B='a'hunter2", "B=“hunter2”"})
  void envFileErrorsNameTheLineButNotItsText(String line) {
    assertThatThrownBy(() -> EnvFile.parse("A=1\n" + line))
        .hasMessageStartingWith("line 2: ")
        .hasMessageNotContaining("hunter2");
  }

  @Test
  void aDryRunWarnsIfTheServicesOfAFileExceedTheMemoryOnlyTogether() throws IOException {
    String text =
        """
        services:
          shop: {jar: shop-1.0-fat.jar, memory: 2g, replicas: 2}
          mail: {jar: shop-1.0-fat.jar, memory: 4g}
        """;
    Path file = Files.writeString(folder.resolve("mesh.yaml"), text);
    JsonObject heaps = JsonObject.of("shop", 2L << 30, "other", 1L << 30);
    JsonObject memory = JsonObject.of("total-bytes", 8L << 30, "heap-bytes", heaps);
    JsonObject host = JsonObject.of("host", "alpha", "max-procs", 64, "memory", memory);
    api.answer("services", "{\"outcome\": \"unchanged\"}")
        .answer("hosts", JsonObject.of("hosts", List.of(host)).encode());

    assertThat(api.run("deploy", "--file=" + file, "--dry-run")).as(api::stderr).isZero();

    assertThat(api.stderr()).contains("add up to 9.0 GiB, with only 8.0 GiB of memory");
  }
}
