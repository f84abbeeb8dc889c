package dev.vertxmesh.cli;

import static org.assertj.core.api.Assertions.assertThat;

import dev.vertxmesh.protocol.service.OptionTable;
import dev.vertxmesh.runtime.process.UserDirectory;
import dev.vertxmesh.settings.UserText;
import io.vertx.core.json.JsonObject;
import io.vertx.json.schema.Draft;
import io.vertx.json.schema.JsonSchema;
import io.vertx.json.schema.JsonSchemaOptions;
import io.vertx.json.schema.Validator;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import net.jqwik.api.Arbitraries;
import net.jqwik.api.Arbitrary;
import net.jqwik.api.Combinators;
import net.jqwik.api.EdgeCasesMode;
import net.jqwik.api.Example;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.Provide;
import net.jqwik.api.Tag;
import net.jqwik.api.Tuple;
import net.jqwik.api.statistics.Statistics;
import org.snakeyaml.engine.v2.api.Dump;
import org.snakeyaml.engine.v2.api.DumpSettings;
import org.snakeyaml.engine.v2.api.Load;
import org.snakeyaml.engine.v2.api.LoadSettings;
import org.snakeyaml.engine.v2.common.FlowStyle;

/** An editor with mesh.schema.json accepts the same files as {@code mesh deploy}. */
@Tag("slow")
class ServiceFileSchemaTest implements AutoCloseable {

  /** A schema can neither read other files nor compare quantities that have a unit. */
  private static final Pattern BEYOND_A_SCHEMA =
      Pattern.compile(
          "not a readable file|no such file|s a directory|conf\\.json: line|shop\\.(jar|env): "
              + "|give a time from|is '\\d+[mg]': give a heap size");

  private static final String SAMPLES =
      """
      null | true | -1 | 0 | 1 | 16 | 25 | 1024 | 1025 | 1000000000 | 1.5 | '' | ' ' | none | off
      full | minimal
      word | two words | 30s | 1m 30s | 2 Minutes | PT1M | 5ms | 2h | 5 weeks | 512m | 1.5 GiB | 1m
      /shop/up | /shop/a b | http://shop.example:9000/up | https://shop.example:7080 | http://a:0/
      -Da=b | -jar | shop.jar | shop.env | conf.json | [] | [one, 2, true] | [two words] | ['']
      [-Da=b, -Xss1m] | [-Xms1g -Xss1m] | [-cp] | [shop.env] | [[one]] | [{a: b}] | [A=1, B]
      [MESH_A=1] | {} | {A: 1, B: null} | {A: [1]} | {1A: b} | {MESH_A: b} | {a/b.env: shop.env}
      {../a: shop.env} | {/a: shop.env} | {x-a: 1}
      """;

  /** Every key is tried with all of these, which include the choices of each option. */
  private static final List<String> VALUES =
      Stream.concat(
              Pattern.compile(" \\| |\n").splitAsStream(SAMPLES),
              OptionTable.all().stream()
                  .map(option -> option.type().json())
                  .filter(Class::isEnum)
                  .flatMap(type -> Stream.of(type.getEnumConstants()))
                  .map(choice -> UserText.of((Enum<?>) choice)))
          .toList();

  private final Path folder;
  private final Validator schema;

  ServiceFileSchemaTest() throws IOException {
    folder = Files.createTempDirectory("mesh-schema");
    Files.writeString(folder.resolve("shop.jar"), "PK");
    Files.writeString(folder.resolve("shop.env"), "A=1");
    Files.writeString(folder.resolve("conf.json"), "{}");
    schema =
        Validator.create(
            JsonSchema.of(new JsonObject(Files.readString(Path.of("docs/mesh.schema.json")))),
            new JsonSchemaOptions().setDraft(Draft.DRAFT7).setBaseUri("app://mesh"));
  }

  @Override
  public void close() throws IOException {
    UserDirectory.delete(folder);
  }

  @Example
  void theyAgreeOnEachValueOfEachOption() {
    assertAgreement(
        ServiceFile.SERVICE_KEYS.stream()
            .flatMap(key -> VALUES.stream().map(value -> file(key, value))));
  }

  @Example
  void theyAgreeOnTheOutline() {
    String shop = file(Map.of());
    Stream<String> places =
        Stream.concat(
            Stream.of(
                "",
                "services: ",
                "services:\n  shop: ",
                shop + "version: ",
                shop + "cluster: ",
                shop + "x-a: ",
                shop + "other: ",
                shop + "    other: "),
            ServiceFile.CLUSTER_KEYS.stream().map(key -> shop + "cluster:\n  " + key + ": "));
    assertAgreement(places.flatMap(place -> VALUES.stream().map(place::concat)));
    assertAgreement(
        Stream.of(
                "a.B_1",
                "x-a",
                "_a",
                "a b",
                "é",
                "host.a",
                "host-a",
                "a".repeat(94),
                "a".repeat(95))
            .map(name -> shop.replace("shop:", name + ":")));
  }

  @Property(tries = 500, edgeCases = EdgeCasesMode.NONE)
  void schemaAndParserAgreeOnCombinedOptions(@ForAll("files") String yaml) {
    assertThat(disagreement(yaml)).isEmpty();
    Statistics.collect(fitsSchema(yaml));
    Statistics.coverage(
        seen -> {
          seen.check(true).count(count -> count >= 25);
          seen.check(false).count(count -> count >= 25);
        });
  }

  /** Editors insist on the usual spelling, whereas the parser takes each scalar as text. */
  @Example
  void onlyTheParserForgivesAnUnusualSpelling() {
    assertThat(List.of(file("replicas", "'3'"), file("arguments", "[null]")))
        .allMatch(yaml -> refusal(yaml).isEmpty())
        .noneMatch(this::fitsSchema);
  }

  @Provide
  Arbitrary<String> files() {
    Arbitrary<String> services =
        Arbitraries.oneOf(
                ServiceFile.SERVICE_KEYS.stream()
                    .<Arbitrary<? extends Map.Entry<String, String>>>map(this::entries)
                    .toList())
            .list()
            .ofMaxSize(10)
            .map(
                all ->
                    file(
                        all.stream()
                            .collect(
                                Collectors.toMap(
                                    Map.Entry::getKey,
                                    Map.Entry::getValue,
                                    (first, last) -> last))));
    return Combinators.combine(services, Arbitraries.of(FlowStyle.class))
        .as(
            (yaml, style) ->
                new Dump(DumpSettings.builder().setDefaultFlowStyle(style).build())
                    .dumpToString(load(yaml)));
  }

  /** Most values are valid by themselves, or hardly any file would be. */
  private Arbitrary<Map.Entry<String, String>> entries(String key) {
    List<String> valid =
        VALUES.stream().filter(value -> refusal(file(key, value)).isEmpty()).toList();
    assertThat(valid).as("the samples that fit " + key).anyMatch(value -> !value.equals("none"));
    return Arbitraries.frequencyOf(
            Tuple.of(9, Arbitraries.of(valid)), Tuple.of(1, Arbitraries.of(VALUES)))
        .map(value -> Map.entry(key, value));
  }

  private static String file(String key, String value) {
    return file(
        key.equals(OptionTable.VERTICLE.key())
            ? Map.of(key, value, "runtime", "clustered")
            : Map.of(key, value));
  }

  private static String file(Map<String, String> options) {
    Map<String, String> all = new LinkedHashMap<>(Map.of(ServiceFile.JAR, "shop.jar"));
    all.putAll(options);
    StringBuilder yaml = new StringBuilder("services:\n  shop:\n");
    all.forEach((key, value) -> yaml.append("    %s: %s\n".formatted(key, value)));
    return yaml.toString();
  }

  private void assertAgreement(Stream<String> files) {
    assertThat(files.flatMap(yaml -> disagreement(yaml).stream())).isEmpty();
  }

  private Optional<String> disagreement(String yaml) {
    Optional<String> refusal = refusal(yaml);
    if (fitsSchema(yaml)) {
      return refusal.filter(BEYOND_A_SCHEMA.asPredicate().negate()).map(reason -> yaml + reason);
    }
    return refusal.isPresent() ? Optional.empty() : Optional.of(yaml + "fits only the parser");
  }

  private boolean fitsSchema(String yaml) {
    Object json = new JsonObject(JsonObject.of("file", load(yaml)).encode()).getValue("file");
    return schema.validate(json).getValid();
  }

  private static Object load(String yaml) {
    return new Load(LoadSettings.builder().build()).loadFromString(yaml);
  }

  private Optional<String> refusal(String yaml) {
    try {
      new ServiceFile(Files.writeString(folder.resolve(ServiceFile.NAME), yaml), Optional::of)
          .services();
      return Optional.empty();
    } catch (CliException refused) {
      return Optional.of(refused.getMessage());
    } catch (IOException failure) {
      throw new UncheckedIOException(failure);
    }
  }
}
