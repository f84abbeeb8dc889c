package dev.vertxmesh;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Set;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

/** The checks behind {@link HouseTest} find what they should. */
class PackageDiagramTest {

  private final PackageDiagram diagram =
      new PackageDiagram(
          """
          ```mermaid
          flowchart TB
            subgraph top [Top]
              a & b --> c --> c.part
            end
            subgraph bottom [Bottom]
              d
            end
            top ==> bottom
          ```
          """);

  @Test
  @DisplayName("a package may use lower layers, and packages reachable by arrows")
  void allowed() {
    assertThat(diagram.differences(graph("a>c b>c c>c.part a>c.part b>d"))).isEmpty();
  }

  @Test
  @DisplayName("a dependency upwards, sideways or against an arrow is reported")
  void forbidden() {
    assertThat(diagram.differences(graph("a>c b>c c>c.part d>a a>b c.part>c")))
        .containsExactly(
            "a (layer top) may not use b (layer top)",
            "c.part (layer top) may not use c (layer top)",
            "d (layer bottom) may not use a (layer top)");
  }

  @Test
  @DisplayName("packages missing from the diagram, and obsolete packages and arrows, are reported")
  void stale() {
    assertThat(diagram.differences(graph("a>c c>c.part b>e")))
        .containsExactly(
            "the diagram lacks the package e",
            "no code needs the arrow b --> c",
            "the code lacks the package d");
  }

  @Test
  @DisplayName("cycles that share a node count as one")
  void cycles() {
    Graph graph = graph("a>b b>a b>c c>b c>d d>e e>d");
    assertThat(graph.cyclesAbove(2)).containsExactly(Set.of("a", "b", "c"));
    assertThat(graph.cyclesAbove(1)).hasSize(2).contains(Set.of("d", "e"));
  }

  private static Graph graph(String edges) {
    Graph graph = new Graph();
    for (String edge : edges.split(" ", -1)) {
      String[] ends = edge.split(">", -1);
      graph.add(ends[0], ends[1]);
    }
    return graph;
  }
}
