package dev.vertxmesh.service.javaagent;

import dev.vertxmesh.service.javaagent.boot.Hooks;
import java.lang.instrument.Instrumentation;
import java.lang.reflect.Method;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;

/**
 * Grants access between the application's named modules and the agent. Access among the
 * application's modules is unchanged.
 */
final class Modules {

  private final Instrumentation instrumentation;

  /**
   * The JDK's private lookup of a loader's module layers. No public method finds the module of a
   * class that is not defined yet.
   */
  private final Method layers = Reflection.find(ModuleLayer.class, "layers", ClassLoader.class);

  Modules(Instrumentation instrumentation) {
    this.instrumentation = instrumentation;
  }

  /** Lets the class that {@code loader} is about to define call the hooks. */
  void letCallHooks(ClassLoader loader, String type) {
    String inPackage = type.substring(0, type.lastIndexOf('.'));
    for (Module module : of(loader)) {
      if (module.getPackages().contains(inPackage)) {
        instrumentation.redefineModule(
            module, Set.of(Hooks.class.getModule()), Map.of(), Map.of(), Set.of(), Map.of());
      }
    }
  }

  /** Opens the modules of {@code loader} to the agent, and to its classes in {@code linked}. */
  void open(ClassLoader loader, ClassLoader linked) {
    Set<Module> agent = Set.of(Modules.class.getModule(), linked.getUnnamedModule());
    for (Module module : of(loader)) {
      Map<String, Set<Module>> packages = new HashMap<>();
      for (String name : module.getPackages()) {
        packages.put(name, agent);
      }
      instrumentation.redefineModule(module, Set.of(), Map.of(), packages, Set.of(), Map.of());
    }
  }

  /** Returns the named modules of a loader, excluding the JDK tool modules of the system loader. */
  private List<Module> of(ClassLoader loader) {
    List<Object> all = new ArrayList<>(List.of(ModuleLayer.boot()));
    all.addAll(((Stream<?>) Reflection.call(layers, null, loader)).toList());
    List<Module> found = new ArrayList<>();
    for (Object layer : all) {
      for (Module module : ((ModuleLayer) layer).modules()) {
        if (module.getClassLoader() == loader && !module.getName().startsWith("jdk.")) {
          found.add(module);
        }
      }
    }
    return found;
  }
}
