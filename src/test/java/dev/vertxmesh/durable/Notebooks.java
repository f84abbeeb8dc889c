package dev.vertxmesh.durable;

import static org.assertj.core.api.Assertions.catchThrowableOfType;

import dev.vertxmesh.EntityMesh;
import dev.vertxmesh.EntityOptions;
import dev.vertxmesh.Mesh;
import dev.vertxmesh.MeshContext;
import dev.vertxmesh.MeshException;
import dev.vertxmesh.MeshOptions;
import dev.vertxmesh.arbiter.Arbiter;
import dev.vertxmesh.store.EntityState;
import dev.vertxmesh.store.StoreSession.FailingCall;
import dev.vertxmesh.store.StoreSession.Row;
import io.vertx.core.Future;
import io.vertx.core.VerticleBase;
import io.vertx.core.Vertx;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import org.junit.jupiter.api.AfterEach;

/** Durable lists of lines in one JVM, in whose turns a test runs its own code. */
abstract class Notebooks {

  static final String NAME = "notebooks";

  record Page(List<String> lines) {}

  interface Notebook {
    /** Runs the script of that line, if there is one, and else adds the line. */
    Future<Void> add(String line);

    Future<List<String>> lines();
  }

  final Vertx vertx = Vertx.vertx();
  final FaultyStore store = new FaultyStore();
  final Mesh mesh = Mesh.create(vertx, new MeshOptions().arbiter(Arbiter.alone()).store(store));
  final Map<String, Function<Book, Future<?>>> scripts = new ConcurrentHashMap<>();
  final AtomicInteger starts = new AtomicInteger();

  final class Book extends VerticleBase implements Notebook {
    final EntityState<Page> state;

    Book(EntityState<Page> state) {
      this.state = state;
    }

    @Override
    public Future<?> start() {
      starts.incrementAndGet();
      return MeshContext.of(context).serve(Notebook.class, this);
    }

    @Override
    public Future<Void> add(String line) {
      return scripts.getOrDefault(line, book -> append(line)).apply(this).mapEmpty();
    }

    Future<Void> append(String line) {
      List<String> lines = new ArrayList<>(state.get().map(Page::lines).orElse(List.of()));
      lines.add(line);
      state.set(new Page(lines));
      return Future.succeededFuture();
    }

    Notebook to(String id) {
      return state.send(NAME, Notebook.class, id);
    }

    Vertx own() {
      return vertx;
    }

    @Override
    public Future<List<String>> lines() {
      return Future.succeededFuture(state.get().map(Page::lines).orElse(List.of()));
    }
  }

  @AfterEach
  void close() {
    vertx.close().await();
  }

  EntityMesh start() {
    return start(new EntityOptions());
  }

  EntityMesh start(EntityOptions options) {
    EntityMesh books = mesh.onDemand(NAME, Page.class, options, Book::new).await();
    books.running().await();
    return books;
  }

  Notebook book(String id) {
    return mesh.proxy(NAME, Notebook.class, id);
  }

  /** Runs one turn of an entity. */
  Future<Void> turn(String id, Function<Book, Future<?>> script) {
    String name = "script " + scripts.size();
    scripts.put(name, script);
    return book(id).add(name);
  }

  List<String> linesOf(String id) {
    return book(id).lines().await();
  }

  Optional<String> stored(String id) {
    return store.row(NAME, id).map(Row::value);
  }

  void advance(Duration time) {
    store.memory.advance(time).await();
  }

  List<FailingCall> failing() {
    return store.rows.survey().await().keySet().stream()
        .flatMap(name -> store.rows.failing(name, 1_000).await().stream())
        .sorted(Comparator.comparingLong(FailingCall::number))
        .toList();
  }

  static MeshException failureOf(Future<?> call) {
    return catchThrowableOfType(MeshException.class, call::await);
  }
}
