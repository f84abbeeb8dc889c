package dev.vertxmesh.application.client.typed;

import com.fasterxml.jackson.databind.type.TypeFactory;
import com.fasterxml.jackson.databind.type.TypeModifier;
import com.fasterxml.jackson.databind.type.TypeParser;
import com.fasterxml.jackson.datatype.jdk8.Jdk8TypeModifier;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Resolves a class name in JSON only among the classes that an interface declares. Jackson asks its
 * type factory for every such name, so no sender can make it load a class. Thread-safe.
 */
final class DeclaredClasses extends TypeFactory {

  private static final long serialVersionUID = 1L;

  private final transient Map<String, Class<?>> byName = new ConcurrentHashMap<>();

  DeclaredClasses() {
    super(null, new TypeParser(null), new TypeModifier[] {new Jdk8TypeModifier()}, null);
  }

  void add(Class<?> type) {
    byName.put(type.getName(), type);
  }

  @Override
  public Class<?> findClass(String name) throws ClassNotFoundException {
    Class<?> type = byName.get(name);
    if (type == null) {
      throw new ClassNotFoundException("the interface does not declare " + name);
    }
    return type;
  }
}
