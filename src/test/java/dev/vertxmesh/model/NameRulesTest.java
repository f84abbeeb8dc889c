package dev.vertxmesh.model;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.NullAndEmptySource;
import org.junit.jupiter.params.provider.ValueSource;

class NameRulesTest {

  @ParameterizedTest
  @ValueSource(strings = {"a", "scores", "A.b_c-9", "9lives"})
  @DisplayName("letters, digits, dots, underscores and hyphens are accepted")
  void legal(String name) {
    assertThat(NameRules.require("mesh name", name)).isEqualTo(name);
  }

  @ParameterizedTest
  @ValueSource(strings = {"-a", ".a", "a b", "a/b", "a\nb", "ä", "a$"})
  @DisplayName("an invalid character or first character is refused, listing the valid ones")
  void illegal(String name) {
    assertThatThrownBy(() -> NameRules.require("mesh name", name))
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessageStartingWith("mesh name '")
        .hasMessageEndingWith("and begin with a letter or digit")
        .hasMessageNotContaining("\n");
  }

  @ParameterizedTest
  @NullAndEmptySource
  @DisplayName("the error for a missing name says which name is missing")
  void missing(String name) {
    assertThatThrownBy(() -> NameRules.require("mesh name", name))
        .hasMessage("mesh name is missing");
  }

  @Test
  @DisplayName("a name has at most 100 characters")
  void length() {
    assertThat(NameRules.require("id", "x".repeat(100))).hasSize(100);
    assertThatThrownBy(() -> NameRules.require("id", "x".repeat(101)))
        .hasMessage("id has 101 characters; at most 100 are allowed");
  }
}
