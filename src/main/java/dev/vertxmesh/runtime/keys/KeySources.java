package dev.vertxmesh.runtime.keys;

import dev.vertxmesh.protocol.Action;
import dev.vertxmesh.protocol.Endpoint;
import dev.vertxmesh.protocol.ErrorCode;
import dev.vertxmesh.protocol.KeyMessages.AskKey;
import dev.vertxmesh.protocol.KeyMessages.ReadKeys;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;

/** The {@link KeySource}s of one JVM, which it serves to controllers. Confined to one context. */
public final class KeySources {

  private final Map<String, KeySource> sources = new ConcurrentHashMap<>();
  private long sequence;

  public KeySources(Endpoint endpoint) {
    endpoint
        .on(
            Action.READ_KEYS,
            ReadKeys.class,
            request -> require(request.mesh()).report(request, () -> ++sequence))
        .on(Action.ASK_KEY, AskKey.class, request -> require(request.mesh()).ask(request));
  }

  private KeySource require(String name) {
    return Optional.ofNullable(sources.get(name))
        .orElseThrow(() -> ErrorCode.UNAVAILABLE.because("this JVM does not offer '" + name + "'"));
  }

  /** Adds or replaces a source, and begins its first read. */
  public void add(String name, KeySource source) {
    Optional.ofNullable(sources.put(name, source)).ifPresent(source::succeed);
    source.start();
  }

  public void remove(String name) {
    Optional.ofNullable(sources.remove(name)).ifPresent(KeySource::close);
  }

  public void close() {
    sources.keySet().forEach(this::remove);
  }

  /** Names a source that has never been read, so that this JVM cannot run its keys. Thread-safe. */
  public Optional<String> problem() {
    return sources.values().stream().flatMap(source -> source.problem().stream()).findFirst();
  }
}
