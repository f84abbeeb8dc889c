package dev.vertxmesh;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The Mermaid diagram of the packages, read as rules. Each {@code subgraph} is a layer, and the
 * line with {@code ==>} orders the layers from the top. A package may use those of lower layers,
 * and in its own layer those to which a path of arrows ({@code a & b --> c --> d}) leads.
 */
final class PackageDiagram {

  private static final Pattern BLOCK = Pattern.compile("(?s)```mermaid\nflowchart TB\n(.*?)```");

  private final Graph arrows = new Graph();
  private final Map<String, String> layerOf = new HashMap<>();
  private final List<String> layers = new ArrayList<>();

  /** Reads the first flowchart of a Markdown page. */
  PackageDiagram(String page) {
    Matcher block = BLOCK.matcher(page);
    assertThat(block.find()).as("the page has a Mermaid flowchart").isTrue();
    String layer = "";
    for (String line : block.group(1).lines().map(String::strip).toList()) {
      if (line.startsWith("subgraph ")) {
        layer = line.split(" ", -1)[1];
      } else if (line.contains("==>")) {
        layers.addAll(List.of(line.split(" ==> ", -1)));
      } else if (!line.equals("end") && !line.startsWith("direction ")) {
        addChain(layer, line);
      }
    }
    assertThat(layers)
        .as("the order of the layers")
        .doesNotHaveDuplicates()
        .hasSameElementsAs(layerOf.values());
  }

  private void addChain(String layer, String chain) {
    List<String> sources = List.of();
    for (String link : chain.split(" --> ", -1)) {
      List<String> targets = List.of(link.split(" & ", -1));
      for (String target : targets) {
        assertThat(layerOf.computeIfAbsent(target, first -> layer))
            .as("the one layer of " + target)
            .isEqualTo(layer);
        arrows.add(target, target);
        sources.forEach(source -> arrows.add(source, target));
      }
      sources = targets;
    }
  }

  /** Where the code, given as which package uses which, and the diagram disagree. */
  List<String> differences(Graph code) {
    List<String> found = new ArrayList<>();
    for (String from : code.nodes()) {
      if (!layerOf.containsKey(from)) {
        found.add("the diagram lacks the package " + from);
        continue;
      }
      code.successors(from).stream()
          .filter(to -> layerOf.containsKey(to) && !allows(from, to))
          .forEach(
              to ->
                  found.add(
                      "%s (layer %s) may not use %s (layer %s)"
                          .formatted(from, layerOf.get(from), to, layerOf.get(to))));
    }
    for (String from : arrows.nodes()) {
      if (!code.nodes().contains(from)) {
        found.add("the code lacks the package " + from);
      }
      arrows.successors(from).stream()
          .filter(to -> !code.successors(from).contains(to))
          .forEach(to -> found.add("no code needs the arrow %s --> %s".formatted(from, to)));
    }
    return found;
  }

  private boolean allows(String from, String to) {
    return layers.indexOf(layerOf.get(from)) < layers.indexOf(layerOf.get(to))
        || arrows.reachable(from).contains(to);
  }
}
