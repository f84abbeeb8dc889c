package dev.vertxmesh.protocol.service;

import static org.assertj.core.api.Assertions.assertThat;

import dev.vertxmesh.protocol.Json;
import io.vertx.core.json.JsonObject;
import org.junit.jupiter.api.Test;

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
}
