package dev.vertxmesh.protocol.service;

import static org.assertj.core.api.Assertions.assertThat;

import dev.vertxmesh.protocol.Json;
import io.vertx.core.json.JsonObject;
import java.nio.charset.StandardCharsets;
import java.util.Base64;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class ServiceSecretsTest {

  private final ServiceDefinition service =
      Json.read(
          ServiceDefinition.class,
          new JsonObject(
              """
              {"verticle": "Shop",
               "env": {"DB_PASSWORD": "alpha"},
               "jvm-options": ["-Xss1m", "-Dmail.pass=bravo", "-javaagent:/apm.jar=token=charlie"],
               "config": {"stores": [{"secret": "delta", "name": "warehouse-north"}]},
               "standalone": {"arguments": ["--password", "echo", "--api-key=foxtrot", "serve"]},
               "before-update": ["migrate", "postgres://ann:golf@db"]}
              """));

  @Test
  void findsCredentialsInEveryPartOfADefinition() {
    String text = "alpha bravo charlie delta echo foxtrot golf warehouse-north serve migrate";
    assertThat(ServiceSecrets.of("shop-procs", service).mask(text).split(" ", -1))
        .containsExactly(
            "(masked:DB_PASSWORD)",
            "(masked:-Dmail.pass)",
            "(masked:-javaagent)",
            "(masked:secret)",
            "(masked:--password)",
            "(masked:--api-key)",
            "(masked:argument)",
            "warehouse-north",
            "serve",
            "migrate");
  }

  @Test
  void aReplicaIsSentOnlyTheNamesOfVariablesAndOptions() {
    assertThat(Json.toJson(service.withoutEnv()).encode())
        .contains("DB_PASSWORD", "-Dmail.pass=")
        .doesNotContain("alpha", "bravo", "charlie");
  }

  private static String masked(String file, String content, String text) {
    byte[] bytes = ("port=80\n" + content.replace('¶', '\n')).getBytes(StandardCharsets.UTF_8);
    Map<String, String> files = Map.of(file, Base64.getEncoder().encodeToString(bytes));
    return ServiceSecrets.of(
            "shop-procs",
            new ServiceDefinition("Shop", Optional.empty(), Map.of(OptionTable.FILES, files)))
        .mask(text);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '→',
      quoteCharacter = '`',
      textBlock =
          """
          a.properties → db.password=q4;Harbour-7x               → q4;Harbour-7x
          a.properties → db.password = a b,c&d)e"f #g            → a b,c&d)e"f #g
          a.properties → db.password q4\\:Har\\¶   bour          → q4:Harbour
          a.properties → dir=c:\\users¶db.password=q4;Harbour    → q4;Harbour
          a.properties → signing.key=tiger                       → tiger
          a.properties → stripe.key=q4;Harbour                   → q4;Harbour
          a.yaml       → db:¶  password: q4, Harbour # rotated   → q4, Harbour
          a.yaml       → password: 'q4''Harbour'                 → q4'Harbour
          a.yaml       → password: >-¶  q4;Harbour¶user: refused → q4;Harbour
          a.yaml       → api:¶  user: ann¶  key: tiger           → tiger
          a.json       → {"id": 1, "password": "q\\"Harbour"}    → q"Harbour
          a.env        → export DB_PASSWORD=q4&Harbour           → q4&Harbour
          a.xml        → <password>q4'&amp;Harbour</password>    → q4'&Harbour
          a.xml        → <password><![CDATA[q4<Ha]]></password>  → q4<Ha
          a.xml        → <item name="password" value="q4;Ha"/>   → q4;Ha
          """)
  void masksTheWholePasswordInAFile(String file, String content, String password) {
    assertThat(masked(file, content, password + " is refused"))
        .isEqualTo("(masked:" + file + ") is refused");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "sort.key=name",
        "label.key=name",
        "sort:¶  order: up¶  key: name",
        "partitionKey: \"user_id\"",
        "token.header=Authorization",
        "\"use-token\": true,"
      })
  void leavesOrdinarySettingsOfAFileAlone(String content) {
    String text = "true, but no name, user_id or Authorization";
    assertThat(masked("app.conf", content, text)).isEqualTo(text);
  }

  @ParameterizedTest
  @ValueSource(strings = {"\\\"", "x", " ", "<a>", "b='"})
  void readsAVeryLongLine(String part) {
    String content = "a=\"" + part.repeat(50_000) + "\"¶password=q4;Harbour";
    assertThat(masked("a.properties", content, "q4;Harbour")).isEqualTo("(masked:a.properties)");
  }
}
