package dev.vertxmesh.application.client;

import static org.assertj.core.api.Assertions.assertThat;

import dev.vertxmesh.protocol.ControllerMessages.SpawnMesh;
import dev.vertxmesh.protocol.Json;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class SpecDifferenceTest {

  private static final String PROCS = "'kind':'procs'";
  private static final String ACTORS = "'kind':'actors','on':'pool','type':'a.B'";

  private static SpecDifference between(String wanted, String existing) {
    return new SpecDifference(spec(wanted), spec(existing));
  }

  private static SpawnMesh spec(String fields) {
    return Json.read(SpawnMesh.class, ("{'mesh':'m'," + fields + "}").replace('\'', '"'));
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "'hosts':3",
        "'extent':'procs=4'",
        "'replicas':2",
        "'class-path':['v2']",
        "'jvm-options':'big'",
        "'fast-failover':true"
      })
  void changesByAnOperatorAreNotAConflict(String change) {
    assertThat(between(PROCS, PROCS + "," + change).keys()).isEmpty();
  }

  @Test
  void uploadedJarIsNotAConflictButAnotherClassPathEntryIs() {
    String rolled = PROCS + ",'class-path':['app.jar@0123456789abcdef','app']";
    assertThat(between(PROCS + ",'class-path':['app']", rolled).keys()).isEmpty();
    assertThat(between(PROCS + ",'class-path':['v2']", rolled).keys())
        .containsExactly("class-path");
  }

  @Test
  void conflictNamesKeysAndNoValues() {
    SpecDifference difference =
        between(
            ACTORS + ",'config':{'db':{'user':'u','password':'new'},'token':'t'}",
            ACTORS + ",'config':{'db':{'user':'u','password':'old'}}");
    assertThat(difference.conflict())
        .isEqualTo(
            "mesh 'm' already exists with a different specification (config.db.password, config.token): add updateExisting() to roll it to this one");
  }

  @Test
  void rollCannotMakeMeshPersistent() {
    assertThat(between(PROCS + ",'persistent':true", PROCS).conflict())
        .contains("(persistent)", "stop it first");
  }
}
